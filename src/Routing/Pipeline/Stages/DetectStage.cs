using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.detect</c> joins stack traces to their log lines and extracts the level, without a regular
/// expression.</summary>
[BlockName("stage.detect")]
public sealed record DetectOptions : IStageOptions, IValidated
{
    /// <summary>Whether stack traces and indented lines are joined to the line before them.</summary>
    [Argument("multiline")]
    public bool JoinsLines { get; init; } = true;

    /// <summary>Whether the level becomes the extracted value <c>level</c>.</summary>
    [Argument("level")]
    public bool ExtractsLevel { get; init; } = true;

    public void Validate(OptionProblems problems)
    {
        if (!JoinsLines && !ExtractsLevel)
            problems.Warn("level", "and multiline are both false, so the stage does nothing", "remove the stage");
    }

    public Stage Compile(StageCompiler compiler) =>
        new DetectStage(JoinsLines, ExtractsLevel ? compiler.Slots.Add("level") : null);
}

/// <summary>Implements <c>stage.detect</c>. A joined entry has the time, labels and values of its first line. Entries
/// are joined in place in the batch. Only the last entry of each stream is held, if a later line could continue
/// it.</summary>
/// <param name="levelSlot">Null if the level is not extracted.</param>
internal sealed class DetectStage(bool joins, int? levelSlot) : HoldingStage
{
    /// <summary>Nanoseconds of silence after which a held entry is complete. It is short, because loggers write a stack
    /// trace at once, and a stream's last line may be delayed this long.</summary>
    public const long WaitMax = 1_000_000_000;

    private const int None = -1;

    private static readonly byte[][] LevelTexts =
        [.. Enum.GetValues<LineLevel>().Select(level => Encoding.ASCII.GetBytes(LineLevels.NameOf(level)))];

    private readonly Dictionary<(LabelSet Labels, bool IsStderr), StreamState> _streams = [];
    private readonly List<StreamState> _inBatch = [];
    private readonly List<StreamState> _holding = [];
    // the offset of each level's name in the batch's arena
    private readonly int[] _levelStarts = new int[LineLevels.Count];
    private StreamState? _last;
    private int _emitted;

    public override bool HoldsLines => _holding.Count > 0;

    public override long EarliestHeld
    {
        get
        {
            var earliest = long.MaxValue;
            foreach (var stream in _holding) earliest = Math.Min(earliest, stream.Text.Resume);
            return earliest;
        }
    }

    public override Stage Instantiate() => new DetectStage(joins, levelSlot);

    public override void Apply(StageBatch batch)
    {
        Array.Fill(_levelStarts, None);
        if (!joins && _holding.Count == 0)
        {
            foreach (var entry in batch.Live) SetLevel(batch, entry, ReadLevel(batch, entry, Find(batch, entry)));
            if (_streams.Count > MultilineStage.StreamsMax) Forget();
            return;
        }

        _emitted = 0;
        batch.StartOutput();
        foreach (var entry in batch.Live) Take(batch, entry);
        var releasesAll = batch.Ending || _streams.Count > MultilineStage.StreamsMax;
        var heldBytes = ReleaseOverdue(batch, releasesAll);
        batch.FinishOutput();
        HoldOpen(batch, room: releasesAll ? None : MultilineStage.HeldBytesMax - heldBytes);
        if (releasesAll) Forget();
    }

    public override void ListHeld(List<HeldEntry> entries)
    {
        foreach (var stream in _holding) entries.Add(stream.Text);
    }

    public override bool TryResume(HeldEntry entry, long silence)
    {
        var stream = new StreamState(entry.Labels, entry.IsStderr, entry) { IsHeld = true };
        if (!_streams.TryAdd((entry.Labels, entry.IsStderr), stream)) return false;
        stream.Level = stream.Levels.Next(stream.LabelLevel, entry.Metadata, entry.Line);
        entry.LastAt = silence;
        _holding.Add(stream);
        return true;
    }

    private StreamState Find(StageBatch batch, int entry)
    {
        ref readonly var line = ref batch.Lines[entry];
        if (ReferenceEquals(_last?.Labels, line.Labels) && _last.IsStderr == line.IsStderr) return _last;
        if (!_streams.TryGetValue((line.Labels, line.IsStderr), out _last))
            _streams.Add((line.Labels, line.IsStderr), _last = new(line.Labels, line.IsStderr, new HeldEntry()));
        return _last;
    }

    private static LineLevel ReadLevel(StageBatch batch, int entry, StreamState stream)
    {
        ref readonly var line = ref batch.Lines[entry];
        var metadata = batch.Lines.Metadata(line);
        return stream.Levels.Next(stream.LabelLevel, metadata, batch.Lines.Line(line), line.Timestamp);
    }

    private void Take(StageBatch batch, int entry)
    {
        var stream = Find(batch, entry);
        if (!stream.IsInBatch)
        {
            stream.IsInBatch = true;
            _inBatch.Add(stream);
            stream.Levels.ForgetTime();
            if (stream.IsHeld) Open(batch, stream, stream.Text.Restore(batch, batch.OrderOf(entry)));
            stream.IsHeld = false;
        }

        var level = ReadLevel(batch, entry, stream);
        if (joins && stream.Levels.Continues && stream.Entry != None)
        {
            Append(batch, stream, entry);
            if (stream.Level < LineLevel.Warn && level > stream.Level) stream.Level = level;
            return;
        }

        Close(batch, stream);
        Open(batch, stream, entry);
        stream.Level = level;
    }

    private void Open(StageBatch batch, StreamState stream, int entry)
    {
        batch.Emit(entry);
        stream.Entry = entry;
        stream.Position = _emitted++;
    }

    /// <summary>Appends a line to the stream's open entry. Lines that are adjacent in the arena, as those of a file
    /// are, are joined without a copy.</summary>
    private static void Append(StageBatch batch, StreamState stream, int entry)
    {
        ref var first = ref batch.Lines[stream.Entry];
        ref readonly var line = ref batch.Lines[entry];
        if (!stream.IsCopied)
        {
            var end = first.LineStart + first.LineLength;
            if (line.LineStart == end + 1 && batch.Lines.Bytes[end] == '\n')
            {
                first.LineLength += 1 + line.LineLength;
                return;
            }

            stream.IsCopied = true;
            stream.Text.AppendLine(batch.Lines.Line(first));
        }

        // Add a line break, unless both texts already end with one, as they do after stage.docker.
        var text = batch.Lines.Line(line);
        if (text is not [.., (byte)'\n'] || stream.Text.Line is not [.., (byte)'\n']) stream.Text.AppendLine("\n"u8);
        stream.Text.AppendLine(text);
    }

    private void Close(StageBatch batch, StreamState stream)
    {
        if (stream.Entry == None) return;
        CopyBack(batch, stream);
        SetLevel(batch, stream.Entry, stream.Level);
        stream.Entry = None;
    }

    private static void CopyBack(StageBatch batch, StreamState stream)
    {
        if (!stream.IsCopied) return;
        ref var first = ref batch.Lines[stream.Entry];
        first.LineStart = batch.Lines.Append(stream.Text.Line);
        first.LineLength = stream.Text.LineLength;
        stream.Text.Return();
        stream.IsCopied = false;
    }

    /// <returns>Bytes that streams without a line in this batch still hold.</returns>
    private int ReleaseOverdue(StageBatch batch, bool releasesAll)
    {
        var kept = 0;
        var bytes = 0;
        for (var i = 0; i < _holding.Count; i++)
        {
            var stream = _holding[i];
            if (!stream.IsHeld) continue;
            if (releasesAll || stream.Text.IsOverdue(batch, WaitMax))
            {
                Open(batch, stream, stream.Text.Restore(batch, StageBatch.OrderLast));
                Close(batch, stream);
                stream.IsHeld = false;
                stream.Levels = default;
                continue;
            }

            _holding[kept++] = stream;
            bytes += stream.Text.LineLength;
        }

        _holding.RemoveRange(kept, _holding.Count - kept);
        return bytes;
    }

    /// <summary>Removes the entries that a later line may still continue from the batch, and holds them.</summary>
    /// <param name="room">The number of bytes that may be held.</param>
    private void HoldOpen(StageBatch batch, int room)
    {
        var live = batch.Live;
        var before = _holding.Count;
        foreach (var stream in _inBatch)
        {
            stream.IsInBatch = false;
            CopyBack(batch, stream);
            var length = batch.Lines[stream.Entry].LineLength;
            if (!joins || !stream.Levels.IsOpen || length > Math.Min(room, EntryJoiner.BytesMax))
            {
                Close(batch, stream);
                continue;
            }

            room -= length;
            stream.Text.Take(batch, stream.Entry);
            stream.Text.AppendLine(batch.Lines.Line(batch.Lines[stream.Entry]));
            stream.Text.LastAt = batch.Silence;
            stream.Entry = live[stream.Position] = None;
            stream.IsHeld = true;
            _holding.Add(stream);
        }

        _inBatch.Clear();
        if (_holding.Count == before) return;
        var kept = 0;
        foreach (var entry in live)
            if (entry != None) live[kept++] = entry;
        batch.Truncate(kept);
    }

    private void SetLevel(StageBatch batch, int entry, LineLevel level)
    {
        if (levelSlot is not { } slot || level == LineLevel.Unknown) return;
        var text = LevelTexts[(int)level];
        ref var start = ref _levelStarts[(int)level];
        if (start == None) start = batch.Lines.Append(text);
        batch.Set(entry, slot, ExtractedValue.Text(start, text.Length));
    }

    private void Forget()
    {
        _streams.Clear();
        _last = null;
    }

    private sealed class StreamState(LabelSet labels, bool isStderr, HeldEntry text)
    {
        public EntryLevels Levels;

        public LabelSet Labels { get; } = labels;

        public bool IsStderr { get; } = isStderr;

        public LineLevel? LabelLevel { get; } = LineLevels.OfStream(labels);

        /// <summary>The stream's held entry. During a batch, if <see cref="IsCopied"/> is set, it has the joined text
        /// of the entry that is still open.</summary>
        public HeldEntry Text { get; } = text;

        /// <summary>The level of the open or held entry.</summary>
        public LineLevel Level { get; set; }

        /// <summary>The index of the open entry in the batch.</summary>
        public int Entry { get; set; } = None;

        /// <summary>The position of the open entry in the stage's output.</summary>
        public int Position { get; set; }

        public bool IsInBatch { get; set; }

        public bool IsHeld { get; set; }

        public bool IsCopied { get; set; }
    }
}
