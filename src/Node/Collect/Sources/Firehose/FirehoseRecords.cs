using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Protocol.Time;

namespace Weir.Node.Collect.Sources.Firehose;

/// <summary>Converts the records of one request to lines. A compressed CloudWatch record contains many lines, and any
/// other record is one line.</summary>
/// <remarks>An undecodable record is skipped and counted, because rejecting it would make Firehose resend the whole
/// request.</remarks>
/// <param name="common">The labels that every line has before relabeling.</param>
internal sealed class FirehoseRecords(
    ReceivedLines lines, FirehoseSourceOptions options, IReadOnlyDictionary<string, string> common,
    FirehoseMetrics metrics, PushShare share)
{

    /// <summary>Maximum decompressed size of a record. A compressed record has at most 1,000 KiB.</summary>
    private const int RecordBytesMax = 64 * 1024 * 1024;

    /// <summary>A decompressed record is in a buffer that doubles, in a copy of that, and in strings.</summary>
    private const int RecordCopies = 5;

    private LabelSet? _direct;
    private bool _hasDirect;
    private bool _hasUnreadable;

    public PushedBatches Batches => lines.Batches with { HasUnknownFields = _hasUnreadable };

    /// <exception cref="PushException">The body is not a Firehose request. None of its lines are kept.</exception>
    public void Read(ReadOnlySpan<byte> body)
    {
        try
        {
            share.Add(body.Length * (long)sizeof(char)); // the records as strings
            var request = JsonText.Read<FirehoseRequest>(body, JsonText.Foreign);
            foreach (var record in request.Records ?? throw new JsonException("it has no records"))
            {
                _hasUnreadable |= record.Data is null;
                Take(record.Data ?? "", request.Timestamp * UnixNanoseconds.PerMillisecond);
            }
        }
        catch (JsonException malformed)
        {
            lines.Discard();
            throw new PushException($"the body is not a Firehose request: {malformed.Message}");
        }
        catch (Exception refused) when (refused is PushesBusyException or PushTooLargeException)
        {
            lines.Discard();
            throw;
        }
    }

    private void Take(string data, long timestamp)
    {
        var buffer = BufferPool.Rent(data.Length);
        try
        {
            if (!Convert.TryFromBase64String(data, buffer, out var length)) Skip("base64-decode");
            else if (buffer.AsSpan(0, length).StartsWith((ReadOnlySpan<byte>)[0x1f, 0x8b, 8]))
                TakePacked(buffer, length, timestamp);
            else if (length > 0) TakeDirect(buffer.AsSpan(0, length), timestamp);
        }
        finally
        {
            BufferPool.Return(buffer);
        }
    }

    private void Skip(string reason)
    {
        _hasUnreadable = true;
        metrics.Damaged(reason);
    }

    private void TakeDirect(ReadOnlySpan<byte> record, long timestamp)
    {
        metrics.Received(isCloudWatch: false);
        if (!_hasDirect) (_direct, _hasDirect) = (LabelsOf(common), true);
        Add(_direct, timestamp, record.TrimEnd("\r\n"u8));
    }

    private void TakePacked(byte[] packed, int length, long timestamp)
    {
        if (Unpack(packed, length) is not { } record)
        {
            Skip("gzip-deflate");
            return;
        }

        if (CloudWatchOf(TextRepair.RepairJson(record) ?? record) is not { LogEvents: { } events } message)
        {
            TakeDirect(record, timestamp); // a sender may also compress plain lines
            return;
        }

        metrics.Received(isCloudWatch: true);
        var labels = LabelsOf(new Dictionary<string, string>(common, StringComparer.Ordinal)
        {
            ["__aws_owner"] = message.Owner ?? "",
            ["__aws_cw_log_group"] = message.LogGroup ?? "",
            ["__aws_cw_log_stream"] = message.LogStream ?? "",
            ["__aws_cw_matched_filters"] = string.Join(',', message.SubscriptionFilters ?? []),
            ["__aws_cw_msg_type"] = message.MessageType ?? "",
        });
        foreach (var one in events)
            Add(labels, one.Timestamp * UnixNanoseconds.PerMillisecond, Encoding.UTF8.GetBytes(one.Message ?? ""));
    }

    private void Add(LabelSet? labels, long timestamp, ReadOnlySpan<byte> line)
    {
        if (labels is null) lines.Unwanted++;
        else lines.Add(options.UseIncomingTimestamp && timestamp > 0 ? timestamp : lines.NextTime(), labels, line);
    }

    /// <returns>Null if a relabeling rule drops the line.</returns>
    private LabelSet? LabelsOf(IReadOnlyDictionary<string, string> labels) =>
        options.RelabelRules.Apply(labels) is { } kept ? lines.LabelsOf(kept) : null;

    /// <returns>Null if the record is corrupt or truncated, or decompresses to nothing or to more than
    /// <see cref="RecordBytesMax"/>.</returns>
    private byte[]? Unpack(byte[] packed, int length)
    {
        using var unpacked = new MemoryStream();
        using var stream = new GZipStream(new MemoryStream(packed, 0, length), CompressionMode.Decompress);
        var part = BufferPool.Rent(64 * 1024);
        try
        {
            for (int read; (read = stream.Read(part)) > 0; unpacked.Write(part, 0, read))
            {
                if (unpacked.Length + read > RecordBytesMax) return null;
                share.Foresee((unpacked.Length + read) * RecordCopies);
            }

            return unpacked.Length > 0 ? unpacked.ToArray() : null;
        }
        catch (InvalidDataException)
        {
            return null;
        }
        finally
        {
            BufferPool.Return(part);
        }
    }

    /// <returns>Null if the record is not a CloudWatch message.</returns>
    private static CloudWatchMessage? CloudWatchOf(ReadOnlySpan<byte> record)
    {
        try
        {
            return JsonText.Read<CloudWatchMessage>(record, JsonText.Foreign);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

internal sealed record FirehoseRequest(long Timestamp, IReadOnlyList<FirehoseRecord>? Records);

internal sealed record FirehoseRecord(string? Data);

internal sealed record CloudWatchMessage(
    string? Owner, string? LogGroup, string? LogStream, IReadOnlyList<string>? SubscriptionFilters,
    string? MessageType, IReadOnlyList<CloudWatchEvent>? LogEvents);

internal sealed record CloudWatchEvent(long Timestamp, string? Message);
