namespace Weir.Routing.Foundation.Ports;

public enum LogSeverity : byte { Debug, Info, Warn, Error }

/// <summary>One field of a log line of Weir's own. Values are rendered with the invariant culture; never pass a
/// secret.</summary>
public readonly record struct LogField(string Key, object? Value);

/// <summary>Weir's own log, which goes to stderr and to <c>logging.write_to</c>.</summary>
public interface IProcessLog
{
    bool IsEnabled(LogSeverity severity);

    /// <param name="component">The component's id, or a part of the process ("spool", "admin").</param>
    void Write(LogSeverity severity, string component, string message, params ReadOnlySpan<LogField> fields);

    /// <summary>Prints a line that the user asked to see, if the level info is enabled. It is never rate-limited, and
    /// goes only to stderr.</summary>
    void Print(string component, string message, params ReadOnlySpan<LogField> fields);
}
