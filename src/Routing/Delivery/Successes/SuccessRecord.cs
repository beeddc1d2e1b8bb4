using System.Globalization;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Successes;

/// <summary>How one URL reports success. Immutable.</summary>
/// <remarks>A gateway can route the tenants of one URL to different receivers, so further success responses can be
/// learned. A response that one lane learns is at first valid for all lanes. Once any lane gets the usual response, the
/// learned response stays valid only for the other lanes that learned it themselves.</remarks>
/// <param name="Usual">The URL's first success response that was empty or a valid message of the protocol.</param>
/// <seealso href="docs/formats/successes.md"/>
internal sealed record SuccessRecord(SuccessShape Usual)
{
    /// <summary>The most additional success responses that are remembered. The oldest is forgotten first.</summary>
    private const int LearnedMax = 1000;

    private const string Version = "1";
    private const string AllLanes = "*";

    private LearnedShape[] Learned { get; init; } = [];

    public bool HasLearned(string lane, SuccessShape shape) =>
        Array.Exists(Learned, learned => learned.IsFor(lane) && shape.Matches(learned.Shape));

    public SuccessRecord Learn(string lane, SuccessShape shape)
    {
        LearnedShape[] added = [new(lane, shape.ToStored()), new(AllLanes, shape.ToStored())];
        return this with { Learned = [.. Learned.Except(added).Concat(added).TakeLast(LearnedMax)] };
    }

    /// <summary>Forgets the shapes learned for a lane, after it got the usual response.</summary>
    /// <returns>This instance if nothing changes.</returns>
    public SuccessRecord CancelLearned(string lane)
    {
        if (!Array.Exists(Learned, learned => learned.IsFor(lane))) return this;
        return this with { Learned = Array.FindAll(Learned, learned => !learned.IsFor(lane)) };
    }

    public string Write()
    {
        var words = Learned.Prepend(new LearnedShape("", Usual)).Select(
            word => FormattableString.Invariant($"{word.Lane}:{word.Shape.Status}:{(int)word.Shape.Body}"));
        return $"{Version} {string.Join(' ', words)}";
    }

    /// <returns>Null for another version or a damaged text.</returns>
    public static SuccessRecord? Read(string text)
    {
        if (text.Split(' ') is not [Version, _, ..] words) return null;
        var shapes = new List<LearnedShape>();
        foreach (var word in words[1..])
        {
            if (word.Split(':') is not [var lane, var number, [>= '0' and <= '2' and var body]]) return null;
            if (!int.TryParse(number, CultureInfo.InvariantCulture, out var status)) return null;
            shapes.Add(new LearnedShape(lane, new SuccessShape(status, (SuccessBody)(body - '0'))));
        }

        return new SuccessRecord(shapes[0].Shape) { Learned = [.. shapes.Skip(1)] };
    }

    private sealed record LearnedShape(string Lane, SuccessShape Shape)
    {
        public bool IsFor(string lane) => Lane == lane || Lane == AllLanes;
    }
}
