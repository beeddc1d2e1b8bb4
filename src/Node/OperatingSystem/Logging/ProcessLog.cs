using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Bridges;

namespace Weir.Node.OperatingSystem.Logging;

public enum ProcessLogFormat : byte { Logfmt, Json }

/// <summary>Weir's own log, which writes one line for each event to stderr, as logfmt or JSON.</summary>
/// <remarks>It is throttled for each component and message: after <see cref="BurstMax"/> lines in a
/// <see cref="Window"/>, further ones are only counted, and the next window's first line reports how many were omitted.
/// So a failing endpoint cannot fill a disk, and a node that collects its own container's log cannot feed itself in a
/// loop. Output that a user asked for is not throttled.</remarks>
public sealed class ProcessLog(TextWriter output, TimeProvider time) : IProcessLog
{
    /// <summary>How many lines with the same component and message are written in one window.</summary>
    public const int BurstMax = 10;

    /// <summary>The limit for debug lines. It is higher, because there is one for each target of a host.</summary>
    internal const int DebugBurstMax = 1000;

    /// <summary>The limit on component and message pairs with their own budget. Further ones share one
    /// budget.</summary>
    public const int KindsMax = 4096;

    /// <summary>The length of a throttling window, which begins with its first line.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<(string Component, string Message), Budget> _budgets = new();
    /// <summary>The limit, in characters, on the recent lines that are kept for diagnostics.</summary>
    private const int RecentMax = 256 * 1024;

    private readonly Lock _gate = new();
    private readonly StringBuilder _line = new(512);
    private readonly Queue<string> _recent = new();
    private int _recentLength;

    public LogSeverity Level { get; set; } = LogSeverity.Info;

    /// <summary>The level from <c>--log.level</c>, or null if that flag was not given. It overrides
    /// <see cref="Level"/>, which comes from the configuration.</summary>
    public LogSeverity? LevelAsked { get; init; }

    public ProcessLogFormat Format { get; set; } = ProcessLogFormat.Logfmt;

    /// <summary>Receives each line as it is written, so that it can be forwarded to <c>logging.write_to</c>.</summary>
    public Action<LogSeverity, string>? Written { get; set; }

    /// <summary>The most recent lines, without those from <see cref="Print"/>.</summary>
    public IReadOnlyList<string> Recent
    {
        get
        {
            lock (_gate) return [.. _recent];
        }
    }

    public bool IsEnabled(LogSeverity severity) => severity >= (LevelAsked ?? Level);

    public void Write(
        LogSeverity severity, string component, string message, params ReadOnlySpan<LogField> fields)
    {
        if (!IsEnabled(severity) || !Admit(severity, component, message, out var suppressed)) return;
        lock (_gate)
        {
            var line = Output(severity, component, message, fields, suppressed);
            Keep(line);
            Written?.Invoke(severity, line);
        }
    }

    /// <inheritdoc/>
    /// <remarks>These lines are not forwarded to <c>logging.write_to</c>. If that setting led to <c>loki.echo</c>, each
    /// printed entry would otherwise be printed again, forever.</remarks>
    public void Print(string component, string message, params ReadOnlySpan<LogField> fields)
    {
        if (!IsEnabled(LogSeverity.Info)) return;
        lock (_gate) Output(LogSeverity.Info, component, message, fields, suppressed: 0);
    }

    /// <summary>Adds a line to the recent ones. The caller holds the lock.</summary>
    private void Keep(string line)
    {
        _recent.Enqueue(line);
        _recentLength += line.Length;
        while (_recentLength > RecentMax) _recentLength -= _recent.Dequeue().Length;
    }

    /// <summary>Formats and writes a line. The caller holds the lock.</summary>
    private string Output(
        LogSeverity severity, string component, string message, ReadOnlySpan<LogField> fields, int suppressed)
    {
        _line.Clear();
        if (Format == ProcessLogFormat.Json) RenderJson(severity, component, message, fields, suppressed);
        else RenderLogfmt(severity, component, message, fields, suppressed);
        var line = _line.ToString();
        output.WriteLine(line);
        output.Flush();
        return line;
    }

    private bool Admit(LogSeverity severity, string component, string message, out int suppressed)
    {
        if (!_budgets.TryGetValue((component, message), out var budget))
        {
            var kind = _budgets.Count < KindsMax ? (component, message) : ("", "");
            budget = _budgets.GetOrAdd(kind, static _ => new Budget());
        }

        var burstMax = severity == LogSeverity.Debug ? DebugBurstMax : BurstMax;
        return budget.Take(burstMax, time.GetTimestamp(), time, out suppressed);
    }

    private void RenderLogfmt(
        LogSeverity severity, string component, string message, ReadOnlySpan<LogField> fields, int suppressed)
    {
        _line.Append("ts=").Append(Now()).Append(" level=").Append(NameOf(severity));
        Pair("component", component);
        Pair("msg", message);
        foreach (var (key, value) in fields) Pair(key, Text(key, value));
        if (suppressed > 0) Pair("suppressed", suppressed.ToString(CultureInfo.InvariantCulture));
    }

    private void Pair(string key, string value) =>
        LogfmtText.Append(_line, key, value, JavaScriptEncoder.UnsafeRelaxedJsonEscaping);

    private void RenderJson(
        LogSeverity severity, string component, string message, ReadOnlySpan<LogField> fields, int suppressed)
    {
        var buffer = new ArrayBufferWriter<byte>(512);
        using (var json = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = JsonText.Encoder }))
        {
            json.WriteStartObject();
            json.WriteString("ts", Now());
            json.WriteString("level", NameOf(severity));
            json.WriteString("component", component);
            json.WriteString("msg", message);
            foreach (var (key, value) in fields) json.WriteString(key, Text(key, value));
            if (suppressed > 0) json.WriteNumber("suppressed", suppressed);
            json.WriteEndObject();
        }

        _line.Append(Encoding.UTF8.GetString(buffer.WrittenSpan));
    }

    private string Now() =>
        time.GetUtcNow().ToString("yyyy-MM-dd'T'HH:mm:ss.fffffff'Z'", CultureInfo.InvariantCulture);

    private static string Text(string key, object? value)
    {
        var text = Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";
        // Format an endpoint for display. Many events name a lane, whose key contains the path of the endpoint's URL,
        // which can be secret.
        return key == "endpoint" ? DisplayUrl.ShowEndpoint(text) : text;
    }

    private static string NameOf(LogSeverity severity) => severity switch
    {
        LogSeverity.Debug => "debug",
        LogSeverity.Info => "info",
        LogSeverity.Warn => "warn",
        _ => "error",
    };

    /// <summary>How many lines of one kind may still be written in this window.</summary>
    private sealed class Budget
    {
        private readonly Lock _gate = new();
        private long _windowStarted;
        private int _written;
        private int _suppressed;

        public bool Take(int burstMax, long now, TimeProvider time, out int suppressed)
        {
            lock (_gate)
            {
                suppressed = 0;
                if (_written == 0 || time.GetElapsedTime(_windowStarted, now) >= Window)
                {
                    _windowStarted = now;
                    suppressed = _suppressed;
                    _suppressed = 0;
                    _written = 1;
                    return true;
                }

                if (_written++ < burstMax) return true;
                _suppressed++;
                return false;
            }
        }
    }
}
