using System.Text;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Json;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.pack</c> packs extracted values, labels and the line into a JSON object.</summary>
[BlockName("stage.pack")]
public sealed record PackOptions : IStageOptions, IValidated
{
    /// <summary>Labels and extracted values to pack. The labels are removed from the entry.</summary>
    [Argument("labels", Required = true)]
    public IReadOnlyList<string> Labels { get; init; } = [];

    /// <summary>Whether the entry gets the current time, so that the stream stays in order.</summary>
    [Argument("ingest_timestamp")]
    public bool IngestTimestamp { get; init; } = true;

    public void Validate(OptionProblems problems)
    {
        if (Labels.Contains(PackStage.EntryKey))
        {
            problems.Warn("labels", $"contains \"{PackStage.EntryKey}\"",
                "that key is reserved for the line; rename the value");
        }
    }

    public Stage Compile(StageCompiler compiler) => new PackStage(
        [
            .. Labels.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).Select(name => new PackedName(
                Quote(name), compiler.Slots.Add(name), compiler.Transitions(name))),
        ],
        IngestTimestamp);

    private static byte[] Quote(string name)
    {
        var text = Encoding.UTF8.GetBytes(name);
        var quoted = new byte[text.Length * JsonQuote.GrowthMax + 2];
        return quoted[..JsonQuote.Write(text, quoted)];
    }
}

/// <param name="Key">The name as a quoted JSON string.</param>
internal readonly record struct PackedName(byte[] Key, int Slot, LabelTransitions Label);

/// <summary>Packs extracted values and the line into a JSON object. Values without text are not packed, and their
/// labels stay.</summary>
/// <param name="names">The names to pack, sorted.</param>
internal sealed class PackStage(PackedName[] names, bool stampsNow) : Stage
{
    public const string EntryKey = "_entry";

    public override void Apply(StageBatch batch)
    {
        var live = batch.Live;
        for (var i = 0; i < live.Length; i++)
        {
            Pack(batch, live[i]);
            // The timestamps differ by a nanosecond, because Loki would deduplicate equal lines with the same time.
            if (stampsNow) batch.Lines[live[i]].Timestamp = batch.Now + i;
        }
    }

    private void Pack(StageBatch batch, int entry)
    {
        var bytes = batch.Lines[entry].LineLength * JsonQuote.GrowthMax + EntryKey.Length + 8;
        foreach (var name in names)
        {
            var value = batch.Get(entry, name.Slot);
            if (value.HasText) bytes += name.Key.Length + value.Length * JsonQuote.GrowthMax + 4;
        }

        // Reserve before taking any span, so that the arena does not move in the code below.
        var to = batch.Lines.Reserve(bytes).Span;
        var written = 0;
        to[written++] = (byte)'{';
        ref var target = ref batch.Lines[entry];
        foreach (var name in names)
        {
            var value = batch.Get(entry, name.Slot);
            if (!value.HasText) continue;
            name.Key.CopyTo(to[written..]);
            written += name.Key.Length;
            to[written++] = (byte)':';
            written += JsonQuote.Write(batch.Text(value), to[written..]);
            to[written++] = (byte)',';
            target.Labels = name.Label.Apply(target.Labels, []);
        }

        "\"_entry\":"u8.CopyTo(to[written..]);
        written += "\"_entry\":"u8.Length;
        written += JsonQuote.Write(batch.Lines.Line(target), to[written..]);
        to[written++] = (byte)'}';
        target.LineStart = batch.Lines.Advance(written);
        target.LineLength = written;
    }
}
