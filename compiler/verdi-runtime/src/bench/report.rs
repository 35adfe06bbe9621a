use super::Load;
use super::work::Tally;
use crate::service::Service;
use hdrhistogram::Histogram;
use serde::Serialize;
use std::fmt;

/// The result of a measurement.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// The node that inputs were sent to.
    pub node: String,
    /// The number of inputs in progress at a time; in an open loop, only at the start.
    pub clients: usize,
    /// The number of connections that the clients shared.
    pub connections: usize,
    /// Inputs per second that were due, in an open loop.
    pub rate: Option<f64>,
    /// The length of the measurement, in seconds.
    pub seconds: f64,
    /// Inputs without an output.
    pub failed: u64,
    /// A row for each template. If there are several, the last row is for all of them together.
    pub rows: Vec<Row>,
}

/// The results for one template. Times are in milliseconds.
#[derive(Clone, Debug, Serialize)]
pub struct Row {
    /// The template.
    pub input: String,
    /// The number of outputs.
    pub outputs: u64,
    /// Outputs per second.
    pub per_second: f64,
    /// The median latency.
    pub p50_ms: f64,
    /// The 99th percentile of the latency.
    pub p99_ms: f64,
    /// The 99.9th percentile of the latency.
    pub p999_ms: f64,
    /// The greatest latency.
    pub max_ms: f64,
}

impl Report {
    pub(super) fn new<S: Service>(load: &Load<S>, node: S::Node, tallies: Vec<Tally>) -> Self {
        let start = tallies.iter().map(|tally| tally.first).min();
        let end = tallies.iter().map(|tally| tally.last).max();
        let seconds = start.zip(end).map_or(0.0, |(start, end)| end.duration_since(start).as_secs_f64());
        let failed = tallies.iter().map(|tally| tally.failed).sum();
        let mut sums: Vec<(String, Histogram<u64>)> = Vec::new();
        for (kind, template) in load.templates.iter().enumerate() {
            let times = tallies.iter().filter_map(|tally| tally.times.get(kind));
            sums.extend(sum(times).map(|sum| (template.text.clone(), sum)));
        }
        if sums.len() > 1 {
            let all = sum(sums.iter().map(|(_, times)| times));
            sums.extend(all.map(|all| ("all".into(), all)));
        }
        Self {
            node: node.to_string(),
            clients: load.clients,
            connections: load.connections,
            rate: load.rate,
            seconds,
            failed,
            rows: sums.into_iter().map(|(input, times)| Row::new(input, &times, seconds)).collect(),
        }
    }
}

/// The sum of histograms, which all have the same bounds.
fn sum<'a>(mut times: impl Iterator<Item = &'a Histogram<u64>>) -> Option<Histogram<u64>> {
    let first = times.next()?.clone();
    Some(times.fold(first, |mut sum, times| {
        sum += times;
        sum
    }))
}

impl Row {
    fn new(input: String, times: &Histogram<u64>, seconds: f64) -> Self {
        let at = |quantile| times.value_at_quantile(quantile) as f64 / 1000.0;
        Self {
            input,
            outputs: times.len(),
            per_second: if seconds > 0.0 { times.len() as f64 / seconds } else { 0.0 },
            p50_ms: at(0.5),
            p99_ms: at(0.99),
            p999_ms: at(0.999),
            max_ms: times.max() as f64 / 1000.0,
        }
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let width = self.rows.iter().map(|row| row.input.chars().count()).max().unwrap_or(0).max(5);
        let Self { node, clients, connections, seconds, .. } = self;
        write!(f, "{clients} clients over {connections} connections to {node}, {seconds:.1} s")?;
        if let Some(rate) = self.rate {
            write!(f, ", {rate} inputs per second scheduled")?;
        }
        writeln!(f)?;
        writeln!(
            f,
            "{:width$} {:>10} {:>9} {:>9} {:>9} {:>9}",
            "input", "per second", "p50 ms", "p99 ms", "p99.9 ms", "max ms"
        )?;
        for row in &self.rows {
            writeln!(
                f,
                "{:width$} {:>10.0} {:>9.2} {:>9.2} {:>9.2} {:>9.2}",
                row.input, row.per_second, row.p50_ms, row.p99_ms, row.p999_ms, row.max_ms
            )?;
        }
        if self.failed > 0 {
            writeln!(f, "{} inputs had no output in time", self.failed)?;
        }
        Ok(())
    }
}
