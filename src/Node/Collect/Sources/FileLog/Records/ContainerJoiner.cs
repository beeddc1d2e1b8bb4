using Weir.Node.Collect.Sources.FileLog.Operators;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Json;

namespace Weir.Node.Collect.Sources.FileLog.Records;

/// <summary>Reads the lines of a container, and joins those that its runtime has cut into parts.</summary>
/// <remarks>Partial lines of <c>stdout</c> and <c>stderr</c> can interleave. While either stream has an unfinished
/// line, complete lines of the other stream are held too. A file has only one position, so lines sent ahead of it would
/// be duplicated after a crash.</remarks>
internal sealed class ContainerJoiner(ContainerOperator container) : LineJoiner
{
    /// <summary>How long a partial line is held while waiting for its last part. The OpenTelemetry Collector uses the
    /// same timeout.</summary>
    public static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    private const string OtherForm =
        "the line is not in the container runtime's log format; check include and format";

    private bool _isOutputOpen;
    private bool _isErrorOpen;

    public override int FindEnd(LogBatch lines, int seen)
    {
        var end = 0;
        for (var i = seen; i < lines.Count; i++)
        {
            if (ContainerLine.TryRead(lines.Line(lines[i]), container, out var line))
                (line.IsError ? ref _isErrorOpen : ref _isOutputOpen) = line.IsPartial;
            if (!_isOutputOpen && !_isErrorOpen) end = i + 1;
        }

        return end;
    }

    public override bool IsDue(TimeSpan sinceFirst, TimeSpan sinceLast) => sinceFirst >= WaitMax;

    public override void Join(LogBatch lines, int count, RecordMaker records)
    {
        for (var i = 0; i < count; i++)
        {
            var entry = lines[i];
            if (entry.LineLength == 0) continue; // empty, or already joined to an earlier part
            if (!ContainerLine.TryRead(lines.Line(entry), container, out var first))
            {
                if (records.Fail(container.OnError, OtherForm)) records.AddText(lines.Line(entry), entry.Timestamp);
                continue;
            }

            var body = first.IsPartial || first.IsJson
                ? Gather(lines, i, count, first, records) : records.TrimEnd(lines.Line(entry)[first.Content]);
            var text = lines.Line(entry);
            records.AddOfContainer(new JoinedLine
            {
                Body = body,
                Observed = entry.Timestamp,
                Time = first.Time,
                Stream = first.IsError ? "stderr"u8 : "stdout"u8,
                Tag = text[first.Tag],
                DockerAttributes = text[first.DockerAttributes],
            }, container);
        }
    }

    private static void Append(LogBatch lines, int index, in ContainerLine part)
    {
        var room = lines.Reserve(lines[index].LineLength).Span; // reserve first: the buffer may be reallocated
        var content = lines.Line(lines[index])[part.Content];
        if (!part.IsJson) content.CopyTo(room);
        lines.Advance(part.IsJson ? JsonLiteral.Unescape(content, room) : content.Length);
    }

    /// <summary>Joins a line and its remaining parts at the end of the batch's buffer.</summary>
    private ReadOnlySpan<byte> Gather(LogBatch lines, int index, int count, ContainerLine first, RecordMaker records)
    {
        var (start, isOpen) = (lines.BytesUsed, first.IsPartial);
        var bytesMax = Math.Min(container.BytesMax, records.Plan.BytesMax);
        Append(lines, index, first);
        for (var i = index + 1; i < count && isOpen && lines.BytesUsed - start < bytesMax; i++)
        {
            if (!ContainerLine.TryRead(lines.Line(lines[i]), container, out var part) || part.IsError != first.IsError)
                continue;
            Append(lines, i, part);
            (lines[i].LineLength, isOpen) = (0, part.IsPartial);
        }

        if (isOpen) records.NoteCut();
        // Trailing spaces of an unfinished line are kept. Docker's line feed is kept too, as in the OpenTelemetry
        // Collector.
        return isOpen || first.IsJson ? lines.Bytes[start..] : records.TrimEnd(lines.Bytes[start..]);
    }
}
