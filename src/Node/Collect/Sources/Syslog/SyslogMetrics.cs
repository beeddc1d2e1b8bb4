using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>Counts of messages by outcome, since the metrics were last updated.</summary>
internal record struct MessageCounts
{
    public int Lines;

    /// <summary>The number of complete messages, and how many of them did not match the listener's format, delivered or
    /// not.</summary>
    public int Messages, Unparsed;

    /// <summary>How many of the <see cref="Unparsed"/> messages have a valid header in the other RFC's format.
    /// </summary>
    public int OfOtherFormat;

    /// <summary>Malformed messages, which were delivered unparsed.</summary>
    public int Malformed;

    /// <summary>Messages longer than <c>max_message_length</c>, which were delivered in pieces.</summary>
    public int TooLong;

    /// <summary>Messages dropped because they have no text.</summary>
    public int Empty;

    /// <summary>Messages dropped by a relabeling rule.</summary>
    public int Unwanted;

    /// <summary>Bytes that were replaced because they are invalid UTF-8.</summary>
    public long InvalidBytes;
}

/// <summary>The metrics of one <c>loki.source.syslog</c>. They have Alloy's names where Alloy has the same
/// metric.</summary>
internal sealed class SyslogMetrics : ILossCounter
{
    private const string Component = "component_id";
    private const string GivenUp = "given_up";
    private const string Relabel = "relabel";
    private const string QueueFull = "udp_queue_full";
    private const string SocketFull = "udp_socket_full";

    private readonly Metric _lines;
    private readonly Metric _malformed;
    private readonly Metric _empty;
    private readonly Metric _unwanted;
    private readonly LedgerNotes _ledger;
    private readonly Metric _givenUp;
    private readonly Metric _refusedByQueue;
    private readonly Metric _refusedBySystem;
    private readonly Metric _rawMalformed;
    private readonly Metric _rawTooLong;
    private readonly Metric _invalidBytes;

    public SyslogMetrics(NodeEvents events, string component)
    {
        var metrics = events.Metrics;
        _ledger = events.Ledger;
        Source = component;
        _lines = metrics.Counter("loki_source_syslog_entries_total",
            "Total number of successful entries sent to the syslog target", Component).With(component);
        _malformed = metrics.Counter("loki_source_syslog_parsing_errors_total",
            "Total number of parsing errors while receiving syslog messages", Component).With(component);
        _empty = metrics.Counter("loki_source_syslog_empty_messages_total",
            "Total number of empty messages receiving from syslog", Component).With(component);
        var dropped = metrics.Counter("weir_source_syslog_dropped_messages_total",
            "Messages dropped, by reason.", Component, "reason");
        _unwanted = dropped.With(component, Relabel);
        _givenUp = dropped.With(component, GivenUp);
        var raw = metrics.Counter("weir_source_syslog_raw_messages_total",
            "Messages delivered unparsed, with parse_error, by reason.", Component, "reason");
        _rawMalformed = raw.With(component, "malformed");
        _rawTooLong = raw.With(component, "too_long");
        _refusedByQueue = dropped.With(component, QueueFull);
        _refusedBySystem = dropped.With(component, SocketFull);
        _invalidBytes = metrics.Counter("weir_source_syslog_invalid_bytes_total",
            "Invalid UTF-8 bytes replaced by U+FFFD.", Component).With(component);
        Connections = metrics.Gauge("weir_source_syslog_connections",
            "Open TCP connections from senders.", Component).With(component);
        var closed = metrics.Counter("weir_source_syslog_closed_connections_total",
            "TCP connections closed by Weir, by reason.", Component, "reason");
        ClosedForTooMany = closed.With(component, "too_many");
        ClosedForIdleness = closed.With(component, "idle");
        ClosedForTls = closed.With(component, "tls");
    }

    /// <inheritdoc/>
    public string Source { get; }

    public Metric Connections { get; }

    public Metric ClosedForTooMany { get; }

    public Metric ClosedForIdleness { get; }

    public Metric ClosedForTls { get; }

    /// <summary>Counts received messages that were lost, because the spool did not accept them before a stop, or the
    /// pipeline failed.</summary>
    public void GiveUp(int lines) => Miss(_givenUp, GivenUp, lines);

    /// <summary>Counts a datagram that was dropped because the queue already held
    /// <see cref="DatagramQueue.BytesMax"/>.</summary>
    public void RefuseByQueue() => Miss(_refusedByQueue, QueueFull, 1);

    /// <summary>Counts datagrams that the kernel dropped because the socket's buffer was full.</summary>
    public void RefuseBySystem(long datagrams) => Miss(_refusedBySystem, SocketFull, datagrams);

    public void Add(in MessageCounts counts)
    {
        _lines.Add(counts.Lines);
        _malformed.Add(counts.Malformed + counts.TooLong);
        _rawMalformed.Add(counts.Malformed);
        _rawTooLong.Add(counts.TooLong);
        _empty.Add(counts.Empty);
        _ledger.DroppedBySource(Source, "empty", counts.Empty);
        _unwanted.Add(counts.Unwanted);
        _ledger.DroppedBySource(Source, Relabel, counts.Unwanted);
        _invalidBytes.Add(counts.InvalidBytes);
    }

    private void Miss(Metric metric, string reason, long messages)
    {
        metric.Add(messages);
        _ledger.Missed(Source, reason, messages);
    }
}
