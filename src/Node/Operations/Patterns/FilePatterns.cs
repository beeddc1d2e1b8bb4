using System.Text;
using Weir.Node.Operations.Search;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Grouping;

namespace Weir.Node.Operations.Patterns;

/// <summary>Groups the lines of a file, without a node. Ids and stages take a second pass.</summary>
internal sealed class FilePatterns(Stream input, LogFilter filter, CancellationToken cancel)
{
    /// <summary>The rest of a longer line is ignored.</summary>
    private const int LineBytesMax = 4 << 20;

    private const int ChunkBytes = 32 << 10;

    private readonly LabelSet _stream = new LabelSets().Empty;
    private readonly FilterMatcher _matcher = new(filter);
    private readonly PatternCounter _counter = new();

    // Set by the first pass: the file may grow meanwhile.
    private long? _length;
    private int _truncated;

    private PatternBasis Basis => new("file", 0, _truncated == 0 ? []
        : [$"Lines longer than {LineBytesMax >> 20} MiB were counted only up to that length: {_truncated}."]);

    /// <param name="path">"-" for standard input.</param>
    /// <param name="isReadTwice">A pipe is then copied to a temporary file.</param>
    public static Stream Open(string path, bool isReadTwice)
    {
        if (Directory.Exists(path)) throw new IOException("it is a directory; specify a file");
        var opened = path == "-" ? Console.OpenStandardInput()
            : new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, 0);
        if (opened.CanSeek || !isReadTwice) return opened;
        using var pipe = opened;
        var copy = new FileStream(Path.GetTempFileName(), FileMode.Open);
        File.Delete(copy.Name);
        pipe.CopyTo(copy);
        copy.Position = 0;
        return copy;
    }

    public PatternReport Group()
    {
        ReadLines(line =>
        {
            if (IsSelected(line)) _counter.Add(_stream, 0, [], line);
        });
        return new PatternReport(_counter.Table, Basis);
    }

    /// <summary>Prints a line for each input line. Call it after <see cref="Group"/>.</summary>
    public void PrintIds(TextWriter output)
    {
        var ids = new StringBuilder();
        ReadLines(line =>
        {
            ids.Append(IsSelected(line) ? _counter.Find(line)?.Id ?? "other" : "-").Append('\n');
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
        ReadLines(line => measurement.Add(_stream, 0, [], line));
        return new PatternReport(matches.Table, Basis).DescribeStage(stage, measurement.Complete());
    }

    private bool IsSelected(ReadOnlySpan<byte> line) => _matcher.IsMatch(_stream, [], line);

    private void ReadLines(Action<ReadOnlySpan<byte>> take)
    {
        if (!filter.Selects(_stream))
            throw new IOException("a file has no labels; remove service= or the selector from the filter");
        if (_length is not null) (input.Position, _truncated) = (0, 0);
        var buffer = GC.AllocateUninitializedArray<byte>(LineBytesMax + ChunkBytes);
        var (held, total, isTruncated) = (0, 0L, false);
        void Take(ReadOnlySpan<byte> line)
        {
            if (isTruncated || line.Length > LineBytesMax) (_truncated, isTruncated) = (_truncated + 1, false);
            take(line[..Math.Min(LineBytesMax, line is [.., (byte)'\r'] ? line.Length - 1 : line.Length)]);
        }

        while (input.Read(buffer, held, (int)Math.Min(ChunkBytes, _length - total ?? ChunkBytes)) is > 0 and var read)
        {
            cancel.ThrowIfCancellationRequested();
            var rest = buffer.AsSpan(0, held + read);
            if (total == 0 && rest is [0x1F, 0x8B, ..])
                throw new IOException("it is compressed; use zcat FILE | weir patterns --file -");
            if (total == 0 && rest.StartsWith(Encoding.UTF8.Preamble)) rest = rest[Encoding.UTF8.Preamble.Length..];
            for (; rest[held..].IndexOf((byte)'\n') is >= 0 and var end; held = 0)
            {
                Take(rest[..(held + end)]);
                rest = rest[(held + end + 1)..];
            }

            rest.CopyTo(buffer);
            isTruncated |= rest.Length > LineBytesMax;
            (held, total) = (Math.Min(rest.Length, LineBytesMax), total + read);
        }

        if (held > 0) Take(buffer.AsSpan(0, held));
        _length = total;
    }
}
