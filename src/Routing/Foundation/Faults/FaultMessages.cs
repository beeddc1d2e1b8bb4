using Weir.Protocol.Cluster;

namespace Weir.Routing.Foundation.Faults;

/// <summary>Converts faults to and from the messages between nodes.</summary>
internal static class FaultMessages
{
    private const int FactsMax = 32, CodeLengthMax = 64, TextLengthMax = 1000;

    public static FaultState Write(Fault fault, string component = "")
    {
        var state = new FaultState
        {
            Code = fault.Code,
            Component = component,
            Subject = FaultText.Cut(fault.Subject, Fault.FactLengthMax),
            Level = (int)fault.Level,
            More = fault.More,
            SinceMs = fault.Since?.ToUnixTimeMilliseconds() ?? 0,
            Cause = FaultText.Cut((fault with { More = 0 }).Cause, TextLengthMax),
            Remedy = FaultText.Cut(fault.Remedy, TextLengthMax),
        };
        foreach (var fact in fault.Facts) state.Facts[fact.Name] = fact.Value;
        return state;
    }

    /// <summary>Converts a fault from another node. If this release does not know its code, the sender's text is
    /// kept.</summary>
    public static Fault Read(FaultState state)
    {
        var level = (FaultLevel)Math.Clamp(state.Level, (int)FaultLevel.Note, (int)FaultLevel.Error);
        var fault = FaultCatalogue.Find(state.Code) is { } kind
            ? state.Facts.Take(FactsMax).Aggregate(kind.Create(), (made, fact) => made.With(fact.Key, fact.Value))
            : CreateWithText(FaultText.Cut(state.Code, CodeLengthMax), level, state.Cause, state.Remedy);
        return fault with
        {
            Subject = FaultText.Cut(state.Subject, Fault.FactLengthMax),
            Level = level,
            More = Math.Max(state.More, 0),
            Since = ReadTime(state.SinceMs),
        };
    }

    /// <returns>Null if the sender gave no valid time.</returns>
    public static DateTimeOffset? ReadTime(long milliseconds) =>
        milliseconds > 0 && milliseconds <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds) : null;

    private static Fault CreateWithText(string code, FaultLevel level, string cause, string remedy) =>
        new FaultKind(code, level) { Meaning = "", Cause = "{cause}", Remedy = "{remedy}" }
            .Create().With("cause", cause).With("remedy", remedy);
}
