using System.Collections.Concurrent;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Foundation.Metrics;

/// <summary>The last warning with which an OTLP endpoint has accepted data, by destination. Thread-safe.</summary>
internal sealed class EndpointWarnings
{
    private static readonly TimeSpan ShownFor = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<string, Warning> _warnings = new(StringComparer.Ordinal);

    public void Add(string destination, string text, DateTimeOffset now) => _warnings[destination] = new(text, now);

    public IEnumerable<Fault> List(DateTimeOffset now) => _warnings.Where(warning => now - warning.Value.At < ShownFor)
        .Select(warning => TelemetryFaults.EndpointWarning.Create(warning.Key).With("answer", warning.Value.Text));

    private sealed record Warning(string Text, DateTimeOffset At);
}
