using System.Buffers.Binary;
using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using Weir.Routing.Configuration.Binding;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>A holding stage, and fingerprints of the stages around it. They tell whether an entry that another pipeline
/// held can continue here without missing a stage.</summary>
/// <param name="Before">A hash of the stage's name and of all stages before it, with their arguments.</param>
/// <param name="After">A hash of the stage's name and of all stages after it, with their arguments.</param>
internal sealed record HoldingPlace(HoldingStage Stage, ulong Before, ulong After)
{
    /// <param name="chain">An instance of the compiled <paramref name="options"/>.</param>
    public static List<HoldingPlace> ListIn(IReadOnlyList<IStageOptions> options, StageChain chain)
    {
        var steps = new List<(IStageOptions? Options, Stage? Stage)>();
        Flatten(options, chain, steps);
        var places = new List<HoldingPlace>();
        string[]? texts = null;
        for (var i = 0; i < steps.Count; i++)
        {
            if (steps[i] is not ({ } own, HoldingStage stage)) continue;
            texts ??= [.. steps.Select(step => Describe(step.Options))];
            var name = GetName(own.GetType());
            places.Add(new HoldingPlace(stage, Hash([name, .. texts[..i]]), Hash([name, .. texts[(i + 1)..]])));
        }

        return places;
    }

    /// <summary>Lists all stages in order. Nested stages follow their <c>stage.match</c>, and an empty step marks their
    /// end.</summary>
    private static void Flatten(
        IReadOnlyList<IStageOptions> options, StageChain chain, List<(IStageOptions?, Stage?)> steps)
    {
        for (var i = 0; i < options.Count; i++)
        {
            steps.Add((options[i], chain[i]));
            if (options[i] is not MatchOptions match || chain[i] is not MatchStage nested) continue;
            Flatten(match.Stages, nested.Stages, steps);
            steps.Add((null, null));
        }
    }

    /// <summary>Renders options as canonical text for the fingerprint. Arguments at their default are left out, so that
    /// a release with a new argument gives the same text.</summary>
    private static string Describe(object? value)
    {
        switch (value)
        {
            case null: return "";
            case string text: return $"{text.Length}:{text}";
            case IFormattable plain: return plain.ToString(null, CultureInfo.InvariantCulture);
            case IDictionary map:
                var pairs = map.Keys.Cast<object>().Select(key => $"{Describe(key)}={Describe(map[key])}");
                return $"{{{string.Join(',', pairs.Order(StringComparer.Ordinal))}}}";
            case IList list: return $"[{string.Join(',', list.Cast<object?>().Select(Describe))}]";
        }

        var type = value.GetType();
        var schema = RecordSchema.Of(type);
        if (schema.Slots.Count == 0 && value is not IStageOptions) return value.ToString() ?? "";
        var defaults = schema.Create();
        var arguments = schema.Slots
            .Where(slot => slot.Type != typeof(IReadOnlyList<IStageOptions>)
                && !OptionEquality.AreEqual(slot.Get(value), slot.Get(defaults)))
            .Select(slot => $"{slot.Name}={Describe(slot.Get(value))}");
        return $"{GetName(type)}({string.Join(',', arguments.Order(StringComparer.Ordinal))})";
    }

    private static string GetName(Type type) => type.GetCustomAttribute<BlockNameAttribute>()?.Name ?? "";

    private static ulong Hash(string[] texts) =>
        BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', texts))));
}
