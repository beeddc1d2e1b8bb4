using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.multiline</c> joins lines to the first line of their block, such as a stack trace.</summary>
[BlockName("stage.multiline")]
public sealed record MultilineOptions : IStageOptions, IValidated
{
    /// <summary>Regular expression that matches the first line of a block.</summary>
    [Argument("firstline", Required = true)]
    public string FirstLine { get; init; } = "";

    /// <summary>Maximum lines per block. 0: no limit except 1 MiB.</summary>
    [Argument("max_lines")]
    [Range(Min = "0"), Clamped]
    public int LinesMax { get; init; } = 128;

    /// <summary>How long a block waits for its next line before it is sent. Time in which Weir itself is delayed, for
    /// example by backpressure, does not count.</summary>
    [Argument("max_wait_time")]
    [Range(Min = "1ms"), Clamped]
    public TimeSpan WaitMax { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Whether the line breaks at the end of lines are removed.</summary>
    [Argument("trim_newlines")]
    public bool TrimsNewlines { get; init; } = true;

    public void Validate(OptionProblems problems)
    {
        if (FirstLine.Length == 0)
            problems.AddUnusable("firstline", "is empty, so no lines are joined", "specify the first line's pattern");
        StagePatterns.Check("firstline", FirstLine, problems);
    }

    public Stage Compile(StageCompiler compiler) => new MultilineStage(
        GoRegex.Compile(FirstLine), LinesMax == 0 ? int.MaxValue : LinesMax,
        UnixNanoseconds.Of(WaitMax), TrimsNewlines);
}

/// <summary>Joins lines into blocks. A block has the time, labels and values of its first line, and lines before a
/// stream's first block pass unchanged. A block is flushed when the next one begins, when it is full, or when its
/// stream has been silent for a while. Lines after a full block form a new block with the same time, labels and
/// values.</summary>
/// <param name="waitMax">The longest wait for a block's next line, in nanoseconds.</param>
internal sealed class MultilineStage(GoRegex firstLine, int linesMax, long waitMax, bool trims) : HoldingStage
{
    /// <summary>The maximum number of streams with a block. One more stream flushes all blocks first.</summary>
    public const int StreamsMax = 1000;

    /// <summary>A block that reaches this size is flushed, because a fragment could not hold more.</summary>
    public const int BlockBytesMax = 1024 * 1024;

    /// <summary>The maximum size of all held blocks of one source. Above it, all of them are flushed.</summary>
    public const int HeldBytesMax = 8 * 1024 * 1024;

    private readonly Dictionary<LabelSet, Block> _blocks = [];
    private Block? _last;
    private int _open;
    private long _heldBytes;

    public override bool HoldsLines => _open > 0;

    public override long EarliestHeld
    {
        get
        {
            var earliest = long.MaxValue;
            if (_open == 0) return earliest;
            foreach (var block in _blocks.Values)
                if (block.Lines > 0) earliest = Math.Min(earliest, block.Head.Resume);
            return earliest;
        }
    }

    public override Stage Instantiate() => new MultilineStage(firstLine, linesMax, waitMax, trims);

    public override void Apply(StageBatch batch)
    {
        batch.StartOutput();
        foreach (var entry in batch.Live) Take(batch, entry);
        if (batch.Ending) FlushAll(batch, StageBatch.OrderLast);
        else if (_open > 0) FlushOverdue(batch);
        batch.FinishOutput();
    }

    public override void ListHeld(List<HeldEntry> entries)
    {
        foreach (var block in _blocks.Values)
            if (block.Lines > 0) entries.Add(block.Head);
    }

    public override bool TryResume(HeldEntry entry, long silence)
    {
        if (!_blocks.TryAdd(entry.Labels, new Block(entry.Labels, entry))) return false;
        entry.LastAt = silence;
        _open++;
        _heldBytes += entry.LineLength;
        return true;
    }

    private void Take(StageBatch batch, int entry)
    {
        var labels = batch.Lines[entry].Labels;
        var isFirst = firstLine.IsMatch(batch.Lines.Line(batch.Lines[entry]));
        var block = _last is not null && ReferenceEquals(_last.Labels, labels)
            ? _last
            : _blocks.GetValueOrDefault(labels);
        if (block is null)
        {
            if (!isFirst)
            {
                batch.Emit(entry);
                return;
            }

            if (_blocks.Count >= StreamsMax) Forget(batch, batch.OrderOf(entry));
            _blocks.Add(labels, block = new Block(labels, new HeldEntry()));
        }

        _last = block;
        if (isFirst)
        {
            Flush(batch, block, batch.OrderOf(entry));
            block.Head.Take(batch, entry);
        }

        Append(batch, entry, block);
        if (_heldBytes > HeldBytesMax) FlushAll(batch, batch.OrderOf(entry));
        else if (block.Lines >= linesMax || block.Head.LineLength >= BlockBytesMax)
            Flush(batch, block, batch.OrderOf(entry));
    }

    private void Append(StageBatch batch, int entry, Block block)
    {
        ref readonly var at = ref batch.Lines[entry];
        var line = batch.Lines.Line(at);
        if (trims) line = line.TrimEnd("\r\n"u8);
        if (block.Lines == 0)
        {
            _open++;
            block.Head.ResumeAt(at.Resume);
        }

        var before = block.Head.LineLength;
        // As in Go's implementation, a line break is only added if the buffer is not empty, so an empty first line
        // leaves none.
        if (block.Head.LineLength > 0) block.Head.AppendLine("\n"u8);
        block.Head.AppendLine(line);
        block.Lines++;
        block.Head.LastAt = batch.Silence;
        _heldBytes += block.Head.LineLength - before;
    }

    private void FlushOverdue(StageBatch batch)
    {
        foreach (var block in _blocks.Values)
            if (block.Head.IsOverdue(batch, waitMax)) Flush(batch, block, StageBatch.OrderLast);
    }

    private void FlushAll(StageBatch batch, int order)
    {
        foreach (var block in _blocks.Values) Flush(batch, block, order);
    }

    private void Forget(StageBatch batch, int order)
    {
        FlushAll(batch, order);
        foreach (var block in _blocks.Values) block.Head.Return();
        _blocks.Clear();
        _last = null;
    }

    private void Flush(StageBatch batch, Block block, int order)
    {
        if (block.Lines == 0) return;
        _heldBytes -= block.Head.LineLength;
        // RestoreLine keeps the block's time, labels and values, because more continuation lines may follow.
        batch.Emit(block.Head.RestoreLine(batch, order));
        block.Lines = 0;
        _open--;
    }

    /// <summary>The block that is being joined for one stream. After a flush, it keeps the time, labels and values of
    /// the most recent line that matched <c>firstline</c>, for continuation lines that still follow.</summary>
    private sealed class Block(LabelSet labels, HeldEntry head)
    {
        public LabelSet Labels { get; } = labels;

        public HeldEntry Head { get; } = head;

        public int Lines
        {
            get => Head.Lines;
            set => Head.Lines = value;
        }
    }
}
