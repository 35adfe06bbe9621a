// Starts the language server, and shows the reports of checks with their sequence charts.

import { execFile } from 'node:child_process';
import { type ExtensionContext, ViewColumn, type WebviewPanel, commands, window, workspace } from 'vscode';
import { type Executable, LanguageClient, type LanguageClientOptions } from 'vscode-languageclient/node';

/** What the server answers when something has run. */
interface Report {
  expected: boolean;
  summary: string;
  text: string;
  chart: string | null;
}

let client: LanguageClient | undefined;
let panel: WebviewPanel | undefined;

export async function activate(context: ExtensionContext): Promise<void> {
  const restart = async () => {
    await client?.dispose();
    await start();
  };
  context.subscriptions.push(
    commands.registerCommand('verdi.restart', restart),
    workspace.onDidChangeConfiguration((change) =>
      change.affectsConfiguration('verdi.path') ? restart() : undefined,
    ),
  );
  await start();
}

export async function deactivate(): Promise<void> {
  await client?.dispose();
}

async function start(): Promise<void> {
  const command = workspace.getConfiguration('verdi').get('path', 'verdic');
  const server: Executable = { command, args: ['lsp'] };
  const options: LanguageClientOptions = {
    documentSelector: [{ language: 'verdi' }],
    initializationOptions: { drawsReports: true },
    middleware: {
      executeCommand: async (name, args, next) => {
        const result: unknown = await next(name, args);
        if (name === 'verdic.run') announce(result as Report);
        if (name === 'verdic.show') show(result as Report);
        return result;
      },
    },
  };
  // The client would report a missing program in its own words.
  if (await runs(command)) {
    client = new LanguageClient('verdi', 'Verdi', server, options);
    await client.start();
  } else {
    const settings = 'Open the settings';
    const chosen = await window.showErrorMessage(
      `\`${command}\` does not start. Install verdic, or set its path in the settings.`,
      settings,
    );
    if (chosen === settings) await commands.executeCommand('workbench.action.openSettings', 'verdi.path');
  }
}

function runs(command: string): Promise<boolean> {
  return new Promise((found) => execFile(command, ['--version'], (error) => found(error === null)));
}

/** Opens the report if something is not as the program says, and is quiet otherwise. */
function announce(report: Report): void {
  if (report.expected) window.setStatusBarMessage(report.summary, 5000);
  else show(report);
}

function show(report: Report): void {
  panel ??= window.createWebviewPanel('verdi.report', 'Verdi', {
    viewColumn: ViewColumn.Beside,
    preserveFocus: true,
  });
  panel.onDidDispose(() => {
    panel = undefined;
  });
  panel.title = report.summary;
  panel.webview.html = page(report);
  panel.reveal(undefined, true);
}

const escaped = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');

/** The report as a page without scripts. The chart is an image, so nothing in it can run either. */
function page({ text, chart }: Report): string {
  const image =
    chart === null
      ? ''
      : `<img alt="" src="data:image/svg+xml;base64,${Buffer.from(chart).toString('base64')}">`;
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; img-src data:; style-src 'unsafe-inline'">
<style>img { max-width: 100%; background: white; } pre { font-family: var(--vscode-editor-font-family); }</style>
${image}
<pre>${escaped(text)}</pre>
</html>`;
}
