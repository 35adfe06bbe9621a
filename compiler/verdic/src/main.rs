//! The `verdic` command.

mod args;
mod book;
mod commands;
mod console;
mod emitted;
mod files;
mod options;
mod reporter;
mod shell;
mod watchdog;

use args::{Args, Command};
use commands::{
    check, completions, drive, emit, explain, explore, fmt, guide, history, lsp, man, new, prove, replay,
    run, simulate, stdlib, torture, trace_check, watch, worker,
};
use console::Console;
use std::process::ExitCode;
use verdi_driver::internal;
use verdi_driver::report::Exit;

fn main() -> ExitCode {
    let args = Args::of_process();
    internal::install_panic_hook(env!("CARGO_PKG_VERSION"));
    verdi_driver::limits::own_process(verdi_allocator::release_memory);
    if !matches!(args.command, Command::Worker(_) | Command::Drive(_)) {
        reporter::catch_interrupts();
    }
    let exit = internal::on_large_stack(|| run_command(&args)).unwrap_or(Exit::Internal);
    ExitCode::from(exit.code())
}

fn run_command(args: &Args) -> Exit {
    let console = Console::new(&args.output);
    let result = match &args.command {
        Command::New(args) => new::run(args, &console),
        Command::Check(args) => check::run(args, &console),
        Command::Drive(args) => drive::run(args, &console),
        Command::Prove(args) => prove::run(args, &console),
        Command::Run(args) => run::run(args, &console),
        Command::Emit(args) => emit::run(args, &console),
        Command::Simulate(args) => simulate::run(args, &console),
        Command::Torture(args) => torture::run(args, &console),
        Command::Replay(args) => replay::run(args, &console),
        Command::Trace(trace_check::TraceCommand::Check(args)) => trace_check::run(args, &console),
        Command::History(args) => history::run(args, &console),
        Command::Fmt(args) => fmt::run(args, &console),
        Command::Guide(args) => Ok(guide::run(args, &console)),
        Command::Explain(args) => explain::run(args, &console),
        Command::Stdlib(args) => stdlib::run(args, &console),
        Command::Explore(args) => explore::run(args, &console),
        Command::Watch(args) => watch::run(args, &console),
        Command::Lsp(args) => lsp::run(args, &console),
        Command::Completions(args) => completions::run(args, &console),
        Command::Man(args) => man::run(args, &console),
        Command::Worker(args) => worker::run(args, &console),
    };
    result.and_then(|exit| console.check_out().map(|()| exit)).unwrap_or_else(|error| {
        console.error(&error);
        Exit::BadInput
    })
}
