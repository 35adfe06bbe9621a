use super::Host;
use crate::data::sizes::sizes;
use crate::engine::{Answer, Counters};
use crate::os::{allow_open_files, open_files};
use crate::process::Process;
use prometheus::core::Collector;
use prometheus::{Counter, Gauge, GaugeVec, Histogram, HistogramOpts, IntCounter, Opts, TextEncoder};
use std::time::{Duration, Instant};

/// The upper bounds of the buckets of histograms, in seconds.
const BUCKETS: [f64; 16] =
    [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0];

/// The latency histograms of a node since its start. Clones share them.
#[derive(Clone)]
pub(crate) struct Latencies {
    inputs: Histogram,
    log_writes: Histogram,
}

impl Latencies {
    pub(crate) fn new() -> prometheus::Result<Self> {
        let histogram =
            |name, help| Histogram::with_opts(HistogramOpts::new(name, help).buckets(BUCKETS.into()));
        Ok(Self {
            inputs: histogram(
                "verdi_input_duration_seconds",
                "Time until an input was answered, unless it was declined.",
            )?,
            log_writes: histogram(
                "verdi_log_write_duration_seconds",
                "Time that a write to the log took, with its sync.",
            )?,
        })
    }

    /// Begins to measure an input.
    pub(crate) fn input(&self) -> Stopwatch {
        Stopwatch { histogram: self.inputs.clone(), since: Instant::now() }
    }

    pub(crate) fn log_write(&self, took: Duration) {
        self.log_writes.observe(took.as_secs_f64());
    }
}

/// Measures how long an input waits for its answer.
pub(crate) struct Stopwatch {
    histogram: Histogram,
    since: Instant,
}

impl Stopwatch {
    /// Records the time. Inputs that are declined take none, and would make a node that does no work look fast.
    pub(crate) fn stop<O>(&self, answer: &Answer<O>) {
        if !matches!(answer, Answer::Declined) {
            self.histogram.observe(self.since.elapsed().as_secs_f64());
        }
    }
}

/// The media type of what [`of`] returns.
pub(crate) const FORMAT: &str = "text/plain; version=0.0.4; charset=utf-8";

/// All metrics of a node in the text format of Prometheus. Those of its state are left out unless it `shows_state`.
pub(super) fn of<P: Process>(host: &Host<P>, shows_state: bool) -> prometheus::Result<String> {
    let (engine, now) = host.engine_now();
    let (offset, lead) = engine.clock_offsets(now);
    let mut gauges = vec![
        ("events", "Events that the node has seen in its life.", engine.node().at() as f64),
        ("inputs_waiting", "Inputs that wait for their output.", engine.waiting() as f64),
        ("nodes_connected", "Other nodes that this one is connected with.", host.peers.connected() as f64),
        ("abstains", "1 if the node does not run for leader.", engine.abstains().is_some().into()),
        (
            "clock_offset_seconds",
            "The greatest difference between the clocks of this host and another.",
            offset,
        ),
        ("clock_lead_seconds", "How far the clock of the node is ahead of that of its host.", lead),
    ];
    let free = host.folder.free_bytes();
    gauges.extend(
        free.map(|free| ("disk_free_bytes", "Space left on the disk of the data folder.", free as f64)),
    );
    if let Some(validity) = host.introduction.trust.validity() {
        let help = "When the certificate of the node expires, in seconds since 1970.";
        gauges.push(("certificate_expiry_timestamp_seconds", help, validity.not_after as f64));
    }
    if let Some(open) = open_files() {
        gauges.push(("open_files", "File descriptors that the process has.", open as f64));
        gauges.push((
            "open_files_limit",
            "The limit on file descriptors of the process.",
            allow_open_files(0) as f64,
        ));
    }
    let process = shows_state.then(|| engine.node().process());
    let (state, sizes) = process.map(|process| (process.summary(), sizes(process))).unwrap_or_default();
    render(&host.counters, &host.latencies, &gauges, &state, &sizes)
}

/// `state` has short fields of the node's state; numbers become values, others labels. `sizes` has its collections.
fn render(
    counters: &Counters,
    latencies: &Latencies,
    gauges: &[(&str, &str, f64)],
    state: &[(&str, String)],
    sizes: &[(String, usize)],
) -> prometheus::Result<String> {
    let mut families = Vec::new();
    for (name, help, value) in counters.all() {
        let counter = IntCounter::new(format!("verdi_{name}_total"), help.trim())?;
        counter.inc_by(value);
        families.extend(counter.collect());
    }
    for (name, help, value) in gauges {
        let gauge = Gauge::new(format!("verdi_{name}"), *help)?;
        gauge.set(*value);
        families.extend(gauge.collect());
    }
    let log = Counter::new("verdi_log_seconds_total", "Time that writing to the log took, syncs included.")?;
    log.inc_by(latencies.log_writes.get_sample_sum());
    families.extend(log.collect());
    if !sizes.is_empty() {
        let options = Opts::new("verdi_state_elements", "Elements of each collection in the node's state.");
        let elements = GaugeVec::new(options, &["field"])?;
        sizes.iter().for_each(|(field, size)| elements.with_label_values(&[field]).set(*size as f64));
        families.extend(elements.collect());
    }
    families.extend(latencies.inputs.collect());
    families.extend(latencies.log_writes.collect());
    let mut fields = Vec::new();
    for (field, value) in state {
        let options = Opts::new("verdi_state", "Fields of the node's state.").const_label("field", *field);
        let (options, number) = match value.parse::<i64>() {
            Ok(number) => (options, number),
            Err(_) => (options.const_label("value", value), 1),
        };
        let gauge = Gauge::with_opts(options)?;
        gauge.set(number as f64);
        fields.extend(gauge.collect());
    }
    // They are one family, although their labels differ.
    families.extend(fields.into_iter().reduce(|mut all, mut field| {
        all.mut_metric().extend(field.take_metric());
        all
    }));
    TextEncoder::new().encode_to_string(&families)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_of_the_state_are_one_family() {
        let state = [("term", "-7".to_owned()), ("name", "\"a\"\n\t".to_owned())];
        let text = render(&Counters::default(), &Latencies::new().unwrap(), &[], &state, &[]).unwrap();
        let family = "# TYPE verdi_state gauge\nverdi_state{field=\"term\"} -7\n\
                      verdi_state{field=\"name\",value=\"\\\"a\\\"\\n\t\"} 1\n";
        assert!(text.ends_with(family), "{text}");
    }
}
