using System.Runtime.CompilerServices;
using Weir.Protocol.Time;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Json;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.docker</c> reads lines of Docker's json-file logs: <c>{"log":…,"stream":…,"time":…}</c>.</summary>
[BlockName("stage.docker")]
public sealed record DockerOptions : IStageOptions
{
    /// <summary>Whether the stage takes <c>stream</c> and <c>time</c> from any JSON object, as Promtail does. Otherwise
    /// it reads only objects with a non-empty <c>log</c> string, as Alloy does. For a Promtail configuration file, this
    /// is true.</summary>
    [Argument("parse_any_json")]
    public bool ParsesAnyJson { get; init; }

    public Stage Compile(StageCompiler compiler) => new DockerStage(
        compiler.Slots.Add("output"), compiler.Slots.Add("stream"), compiler.Slots.Add("timestamp"), ParsesAnyJson,
        compiler.Transitions("stream"), compiler.Failed("docker", "malformed"));
}

/// <summary>Replaces the line with the field <c>log</c>, sets the timestamp from <c>time</c>, and makes <c>stream</c> a
/// label. Parts of a line that Docker has split are joined.</summary>
/// <remarks>A JSON line without a <c>log</c> string, such as an application's own JSON, keeps its text. With
/// <c>parse_any_json</c>, its <c>time</c> and <c>stream</c> fields are still applied, if it has them.</remarks>
internal sealed class DockerStage(
    int output, int stream, int timestamp, bool parsesAnyJson, LabelTransitions label, Metric failed)
    : PartialLineStage(Rules)
{
    /// <summary>Docker cuts a line into records of this size, and only the last one ends in a line feed. A shorter
    /// record without one is a container's last output, which nothing will complete.</summary>
    public const int PartBytes = 16 * 1024;

    /// <summary>A longer line is sent in several parts. This is Loki's default <c>max_line_size</c>, less room for what
    /// later stages add.</summary>
    public const int LineBytesMax = 256 * 1024 - PartBytes;

    private static readonly PartialLineRules Rules = new(StreamsMax: 100);
    private static readonly JsonPaths Paths = JsonPaths.Build([["log"], ["stream"], ["time"]]);
    private static readonly int Log = Paths.LeafOf(["log"]);
    private static readonly int Stream = Paths.LeafOf(["stream"]);
    private static readonly int Time = Paths.LeafOf(["time"]);

    /// <summary>What a line turned out to be.</summary>
    private enum LineKind : byte
    {
        /// <summary>Not one of Docker's records.</summary>
        Other,

        /// <summary>A record that a later one continues.</summary>
        Part,

        /// <summary>A record with a whole line, or with the end of one.</summary>
        End,
    }

    public override Stage Instantiate() => new DockerStage(output, stream, timestamp, parsesAnyJson, label, failed);

    public override void Apply(StageBatch batch)
    {
        Span<JsonToken> tokens = stackalloc JsonToken[3];
        var keys = new JsonKeys();
        var times = new Rfc3339Reader();
        var malformed = 0;
        batch.StartOutput();
        foreach (var entry in batch.Live)
        {
            var line = batch.Lines.Line(batch.Lines[entry]);
            var kind = LineKind.Other;
            if (!new JsonScanner(line, tokens, keys).TryScan(Paths.Root) && !JsonValues.IsNull(line)) malformed++;
            else if (parsesAnyJson || IsRecord(tokens)) kind = Extract(batch, entry, tokens, ref times);

            if (kind != LineKind.Other && HoldsLines) ReleaseIfLonger(batch, entry, LineBytesMax);
            if (kind == LineKind.End && HoldsLines) Join(batch, entry);
            if (kind == LineKind.Part) Hold(batch, entry);
            else batch.Emit(entry);
        }

        FinishOutput(batch);
        if (malformed > 0) failed.Add(malformed);
    }

    /// <summary>Later stages may read the line from <c>output</c>, so it must have all parts.</summary>
    protected override void OnJoined(StageBatch batch, int entry) =>
        batch.Set(entry, output, ExtractedValue.Text(batch.Lines[entry].LineStart, batch.Lines[entry].LineLength));

    /// <summary>Whether Alloy would treat the object as a Docker record: <c>log</c> is a non-empty string, and the
    /// other two fields are strings, null or missing.</summary>
    private static bool IsRecord(ReadOnlySpan<JsonToken> tokens)
    {
        foreach (ref readonly var token in tokens)
            if (token.Kind is not (JsonTokenKind.String or JsonTokenKind.Missing or JsonTokenKind.Null)) return false;
        return tokens[Log].Kind == JsonTokenKind.String && tokens[Log].Length > 0;
    }

    private LineKind Extract(StageBatch batch, int entry, ReadOnlySpan<JsonToken> tokens, ref Rfc3339Reader times)
    {
        var line = batch.Lines[entry].LineStart;
        var log = Take(batch, line, tokens[Log]);
        var name = Take(batch, line, tokens[Stream]);
        var time = Take(batch, line, tokens[Time]);
        batch.Set(entry, output, log);
        batch.Set(entry, timestamp, time);
        // An empty stream field does not replace an existing value, unlike in Alloy, because a later stage.labels would
        // then remove the label.
        if (parsesAnyJson || name.Length > 0 || !batch.Get(entry, stream).HasText) batch.Set(entry, stream, name);

        ref var target = ref batch.Lines[entry];
        if (name.Length > 0) target.Labels = label.Apply(target.Labels, batch.Text(name));
        var isTimed = times.TryParse(batch.Text(time), out var at);
        if (isTimed) target.Timestamp = at;

        // Keep an application's own JSON line if its "log" field is a number, an object or empty. Promtail would
        // replace the line with that field.
        var isWholeRecord = isTimed && name.Length > 0;
        if (tokens[Log].Kind != JsonTokenKind.String || (log.Length == 0 && !isWholeRecord)) return LineKind.Other;
        target.LineStart = log.Start;
        target.LineLength = log.Length;
        if (!isWholeRecord) return LineKind.Other;
        return log.Length >= PartBytes && batch.Text(log)[^1] != '\n' ? LineKind.Part : LineKind.End;
    }

    /// <summary>Extracts a field. A missing field has no value in Promtail, and is an empty string in Alloy.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ExtractedValue Take(StageBatch batch, int line, in JsonToken token) =>
        parsesAnyJson || token.Kind == JsonTokenKind.String
            ? JsonValues.Take(batch, line, token)
            : ExtractedValue.Text(line, 0);
}
