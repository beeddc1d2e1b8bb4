using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Rate-limits the warnings and errors of Akka.Cluster, which reports every attempt to reach a writer that is
/// down. Repeats are logged at debug level. Thread-safe.</summary>
internal sealed class ClusterLog(IProcessLog log, TimeProvider time) : IProcessLog
{
    public static readonly TimeSpan RepeatAfter = TimeSpan.FromMinutes(5);

    private const int KindsMax = 256;

    /// <summary>Messages are of one kind when they begin with the same words, apart from names and numbers.</summary>
    private const int WordsCompared = 8;

    private readonly Dictionary<(LogSeverity, string), (long LoggedAt, int Suppressed)> _kinds = [];

    public bool IsEnabled(LogSeverity severity) => log.IsEnabled(severity);

    public void Write(LogSeverity severity, string component, string message, params ReadOnlySpan<LogField> fields)
    {
        var suppressed = severity is LogSeverity.Warn or LogSeverity.Error ? Count(severity, message) : 0;
        if (suppressed is > 0 and var repeats)
            log.Write(severity, component, message, [.. fields, new LogField("suppressed", repeats)]);
        else log.Write(suppressed is null ? LogSeverity.Debug : severity, component, message, fields);
    }

    public void Print(string component, string message, params ReadOnlySpan<LogField> fields) =>
        log.Print(component, message, fields);

    /// <returns>The number of repeats since this kind of message was last logged; null if this message is suppressed
    /// too.</returns>
    private int? Count(LogSeverity severity, string message)
    {
        var words = message.Split(' ').Where(word => word.All(char.IsAsciiLetter)).Take(WordsCompared);
        var kind = (severity, string.Join(' ', words));
        lock (_kinds)
        {
            if (_kinds.TryGetValue(kind, out var last) && time.GetElapsedTime(last.LoggedAt) < RepeatAfter)
            {
                _kinds[kind] = (last.LoggedAt, last.Suppressed + 1);
                return null;
            }

            if (_kinds.Count >= KindsMax) _kinds.Clear();
            _kinds[kind] = (time.GetTimestamp(), 0);
            return last.Suppressed;
        }
    }
}
