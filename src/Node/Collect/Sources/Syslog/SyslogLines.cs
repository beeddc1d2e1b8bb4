using System.Text;
using System.Text.Unicode;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Protocol.Syslog;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>The options and rules with which messages become lines. It is replaced as a whole when the arguments
/// change.</summary>
internal sealed record SyslogForm(ListenerOptions Options, RelabelRules Rules)
{
    /// <summary>Whether a relabeling rule uses the sender's host name.</summary>
    public bool NamesPeers { get; } = Rules.Reads(SyslogLabels.PeerHostname);

    /// <summary>The parse failure counts. They restart when the arguments change, so that correcting the format ends
    /// the note at once.</summary>
    public ParseFailures Failures { get; } = new();
}

/// <summary>Converts the messages of one TCP connection, or of a UDP listener, to lines.</summary>
internal sealed class SyslogLines(IComponentHost host, Func<SyslogForm> current)
{
    /// <summary>Longest line delivered in one piece.</summary>
    public const int LineBytesMax = 256 * 1024;

    // The maximum growth of a line, as a factor: one invalid byte becomes U+FFFD, which takes three bytes.
    private const int CleanGrowthMax = 3;

    /// <summary>Maximum length of a <c>parse_error</c> value. These texts come from Weir, not from the
    /// sender.</summary>
    private const int FaultBytesMax = 256;

    private const string TooLong = "it is longer than max_message_length";

    private SyslogForm? _form;
    private SyslogLabels? _labels;
    private LabelSet? _pieceLabels;
    private MessageCounts _counts;
    private long _lastRaw = long.MinValue;
    private long _lastGiven = long.MinValue;

    /// <summary>The name of the structured metadata that marks a malformed or split message.</summary>
    private static ReadOnlySpan<byte> FaultName => "parse_error"u8;

    /// <summary>The options and rules of the current batch.</summary>
    public SyslogForm Form => _form ?? current();

    /// <summary>When the next messages arrived, in Unix nanoseconds.</summary>
    public long Now { get; set; }

    /// <summary>Starts a batch, and picks up changed arguments.</summary>
    public void Begin()
    {
        var form = current();
        if (!ReferenceEquals(form, _form))
            (_form, _labels) = (form, new SyslogLabels(form.Options, form.Rules, host.Id, host.Labels));
    }

    /// <param name="peer">The message's sender.</param>
    /// <param name="bytes">One message, without framing.</param>
    public void Take(LogBatch batch, SyslogPeer peer, ReadOnlySpan<byte> bytes)
    {
        var options = _form!.Options;
        var isParsed = TryParse(options, bytes, out var message, out var fault);
        _counts.Messages++;
        // A fault of a parsed RFC 5424 message lies after its header.
        var lacksHeader = !isParsed || (fault.Length > 0 && options.Format == SyslogFormat.Rfc3164);
        if (lacksHeader) fault = CountUnparsed(options.Format, bytes, fault);
        if (!isParsed)
        {
            TakeMalformed(batch, peer, bytes, fault);
            return;
        }

        var allowsEmpty = options.AllowEmptyMessage && options.Format == SyslogFormat.Rfc5424;
        var text = message.Text.IsEmpty && !allowsEmpty ? message.StructuredData : message.Text;
        if (text.IsEmpty && !allowsEmpty) _counts.Empty++;
        else if (_labels!.Resolve(peer, message, options.Format != SyslogFormat.Raw) is not { } set)
            _counts.Unwanted++;
        else
        {
            var isOwnTime = options.UseIncomingTimestamp && message.HasTimestamp;
            var isWhole = options.UseWholeMessage && options.Format == SyslogFormat.Rfc5424;
            if (fault.Length > 0) CountMalformed(peer, fault);
            AddLine(batch, Unique(isOwnTime ? message.Timestamp : Now), set, isWhole ? bytes : text,
                fault.Length > 0 ? fault : null);
        }
    }

    /// <summary>Adds a message that was cut off, for example by a disconnect.</summary>
    public void TakeCut(LogBatch batch, SyslogPeer peer, ReadOnlySpan<byte> bytes) =>
        TakeMalformed(batch, peer, bytes, "it ends before the length that stands before it");

    /// <summary>Adds a piece of a message that is longer than <c>max_message_length</c>. Pieces must be added in
    /// order.</summary>
    /// <remarks>The first piece determines the labels of all pieces.</remarks>
    public void TakePiece(LogBatch batch, SyslogPeer peer, ReadOnlySpan<byte> piece, bool isFirst)
    {
        var options = _form!.Options;
        if (isFirst)
        {
            var isParsed = TryParse(options, piece, out var message, out _) && options.Format != SyslogFormat.Raw;
            _pieceLabels = _labels!.Resolve(peer, message, isParsed);
            if (_pieceLabels is null) _counts.Unwanted++;
            else
            {
                _counts.TooLong++;
                host.Events.Log.Write(LogSeverity.Warn, host.Id,
                    "a message is longer than max_message_length: it is delivered in pieces, with parse_error",
                    new("max_message_length", options.MessageBytes),
                    new("sender", Encoding.UTF8.GetString(peer.Address)));
            }
        }

        if (_pieceLabels is { } set) AddLine(batch, Unique(Now), set, piece, TooLong);
    }

    public MessageCounts TakeCounts()
    {
        var counts = _counts;
        _counts = default;
        _form?.Failures.Add(counts.Messages, counts.Unparsed, counts.OfOtherFormat, host.Time.GetElapsedTime(0));
        return counts;
    }

    /// <summary>Counts a message whose header cannot be parsed.</summary>
    /// <returns>The error message, which advises the other format if that parses the header.</returns>
    private string CountUnparsed(SyslogFormat format, ReadOnlySpan<byte> bytes, string fault)
    {
        _counts.Unparsed++;
        var isOfOther = format == SyslogFormat.Rfc5424
            ? Rfc3164.TryParse(bytes, Now, CiscoParts.All, out var message, out _) && message.HasTimestamp
            : Rfc5424.TryParse(bytes, out _, out _);
        if (!isOfOther) return fault;
        _counts.OfOtherFormat++;
        return $"{fault}: set syslog_format to {ParseFailures.NameOther(format)} if senders use that";
    }

    /// <summary>Adds a message unparsed, with the error in its structured metadata.</summary>
    private void TakeMalformed(LogBatch batch, SyslogPeer peer, ReadOnlySpan<byte> bytes, string fault)
    {
        if (_labels!.Resolve(peer, default, isParsed: false) is not { } set)
        {
            _counts.Unwanted++;
            return;
        }

        CountMalformed(peer, fault);
        AddLine(batch, Unique(Now), set, bytes, fault);
    }

    private void CountMalformed(SyslogPeer peer, string fault)
    {
        _counts.Malformed++;
        host.Events.Log.Write(LogSeverity.Warn, host.Id,
            $"a message is malformed: {fault}; it is delivered with parse_error",
            new("listener", _form!.Options.Address), new("sender", Encoding.UTF8.GetString(peer.Address)));
    }

    private bool TryParse(
        ListenerOptions options, ReadOnlySpan<byte> bytes, out SyslogMessage message, out string fault)
    {
        switch (options.Format)
        {
            case SyslogFormat.Rfc5424:
                return Rfc5424.TryParse(bytes, out message, out fault);
            case SyslogFormat.Rfc3164:
                return Rfc3164.TryParse(bytes, Now, options.Cisco.Parts, out message, out fault);
            default:
                fault = "";
                message = SyslogMessage.OfText(bytes);
                return true;
        }
    }

    /// <param name="fault">The value of <c>parse_error</c>, or null for a valid message.</param>
    private void AddLine(LogBatch batch, long timestamp, LabelSet set, ReadOnlySpan<byte> line, string? fault = null)
    {
        var (metadata, metadataLength) = fault is null ? (0, 0) : AppendFault(batch, fault);
        var start = Append(batch, line, out var length);
        for (; ; timestamp = ++_lastGiven)
        {
            var part = LineCut.At(batch.Bytes.Slice(start, length), LineBytesMax);
            ref var entry = ref batch.Add(timestamp, set, start, part, resume: 0);
            (entry.MetadataStart, entry.MetadataLength) = (metadata, metadataLength);
            _counts.Lines++;
            start += part;
            length -= part;
            if (length == 0) return;
        }
    }

    private static (int Start, int Length) AppendFault(LogBatch batch, string fault)
    {
        Span<byte> text = stackalloc byte[FaultBytesMax];
        Utf8.FromUtf16(fault, text, out _, out var length);
        var room = batch.Reserve(PushRequestWriter.MetadataBytes(FaultName.Length, length)).Span;
        var written = PushRequestWriter.WriteMetadata(room, FaultName, text[..length]);
        return (batch.Advance(written), written);
    }

    private int Append(LogBatch batch, ReadOnlySpan<byte> line, out int length)
    {
        length = line.Length;
        if (Utf8.IsValid(line)) return batch.Append(line);
        var room = batch.Reserve(line.Length * CleanGrowthMax).Span;
        _counts.InvalidBytes += FieldText.Clean(line, room, out length);
        return batch.Advance(length);
    }

    /// <summary>Returns a unique timestamp. Loki deduplicates equal lines with equal timestamps, so a repeated time is
    /// advanced by a nanosecond.</summary>
    private long Unique(long timestamp)
    {
        var follows = timestamp >= _lastRaw && timestamp <= _lastGiven;
        _lastRaw = timestamp;
        return _lastGiven = follows ? _lastGiven + 1 : timestamp;
    }
}
