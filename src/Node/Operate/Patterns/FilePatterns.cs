using System.Text;
using Weir.Node.Operate.Search;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Grouping;

namespace Weir.Node.Operate.Patterns;

/// <summary>Groups the lines of a local file into patterns, without a node. Printing ids or measuring a stage reads the
/// file again.</summary>
internal sealed class FilePatterns(LogInput input, LogFilter filter, CancellationToken cancel)
{
    /// <summary>The longest line that is read, in bytes. The rest of a longer line is ignored.</summary>
    private const int LineBytesMax = 4 << 20;

    private const int ChunkBytes = 32 << 10;

    private readonly LabelSet _stream = new LabelSets().Empty;
    private readonly FilterMatcher _matcher = new(filter);
    private readonly PatternCounter _counter = new();

    private int _truncated;

    private PatternBasis Basis => new("file", 0, _truncated == 0 ? []
        : [$"Lines longer than {LineBytesMax >> 20} MiB were counted only up to that length: {_truncated}."]);

    public PatternReport Group()
    {
        ReadLines((level, line) =>
        {
            if (IsSelected(level, line)) _counter.Add(_stream, 0, level, line);
        });
        return new PatternReport(_counter.Table, Basis);
    }

    /// <summary>Prints one line for each input line: the id of its pattern, "other" if it has none, or "-" if the
    /// filter excludes it. Call it after <see cref="Group"/>.</summary>
    public void PrintIds(TextWriter output)
    {
        var ids = new StringBuilder();
        ReadLines((level, line) =>
        {
            ids.Append(IsSelected(level, line) ? _counter.Find(line)?.Id ?? "other" : "-").Append('\n');
            if (ids.Length < ChunkBytes) return;
            output.Write(ids);
            ids.Clear();
        });
        output.Write(ids);
    }

    public StageAnswer Measure(ReductionStage stage)
    {
        var matches = new PatternCounter();
        using var measurement = new StageMeasurement(stage, filter, matches, TimeProvider.System);
        ReadLines((level, line) => measurement.Add(_stream, 0, level, [], line));
        return new PatternReport(matches.Table, Basis).DescribeStage(stage, measurement.Complete());
    }

    private bool IsSelected(LineLevel level, ReadOnlySpan<byte> line)
    {
        _matcher.Level = level;
        return _matcher.IsMatch(_stream, [], line);
    }

    private void ReadLines(Action<LineLevel, ReadOnlySpan<byte>> take)
    {
        if (!filter.Selects(_stream))
            throw new IOException("a file has no labels; remove service= or the selector from the filter");
        var buffer = GC.AllocateUninitializedArray<byte>(LineBytesMax);
        var (held, isTruncated) = (0, false);
        var entries = default(EntryReader);
        _truncated = 0;
        foreach (var chunk in input.ReadText())
        {
            cancel.ThrowIfCancellationRequested();
            var rest = chunk.Span;
            for (; rest.IndexOf((byte)'\n') is >= 0 and var end; rest = rest[(end + 1)..])
            {
                if (held > 0) Hold(rest[..end]);
                Take(held > 0 ? buffer.AsSpan(0, held) : rest[..end]);
            }

            Hold(rest);
        }

        if (held > 0) Take(buffer.AsSpan(0, held));

        void Hold(ReadOnlySpan<byte> part)
        {
            var length = Math.Min(part.Length, LineBytesMax - held);
            part[..length].CopyTo(buffer.AsSpan(held));
            (held, isTruncated) = (held + length, isTruncated || length < part.Length);
        }

        void Take(ReadOnlySpan<byte> line)
        {
            if (isTruncated) _truncated++;
            (held, isTruncated) = (0, false);
            if (line is [.., (byte)'\r']) line = line[..^1];
            take(entries.Read(0, null, [], line), line);
        }
    }
}
