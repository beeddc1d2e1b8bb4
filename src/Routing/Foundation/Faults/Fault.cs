using System.Globalization;

namespace Weir.Routing.Foundation.Faults;

/// <summary>A named detail of a fault, such as an errno, a status or a count. Never a secret.</summary>
internal sealed record Fact(string Name, string Value);

/// <summary>Something that is wrong, as a value. The code that detects a fault chooses its kind. Logic reads the kind
/// and the facts, never the text.</summary>
internal sealed record Fault(FaultKind Kind, string Subject)
{
    /// <summary>The most characters in a fact. Longer facts, usually error texts of other systems, are
    /// truncated.</summary>
    public const int FactLengthMax = 600;

    /// <summary>The name of the fact that is set when the configuration to change is a Promtail file.</summary>
    public const string Promtail = "is_promtail";

    /// <summary>The name of the fact that is set when the affected node runs in a Kubernetes pod.</summary>
    public const string InPod = "in_pod";

    /// <summary>The name of the fact that holds the component whose <see cref="SettingNames"/> the remedy
    /// uses.</summary>
    public const string Owner = "owner_id";

    public string Code => Kind.Code;

    /// <summary>The severity. It is the kind's level, except where the effect varies, as with an outage that has just
    /// begun.</summary>
    public FaultLevel Level { get; init; } = Kind.Level;

    public IReadOnlyList<Fact> Facts { get; init; } = [];

    /// <summary>The number of further subjects with the same code.</summary>
    public int More { get; init; }

    /// <summary>When the fault began; null if unknown. The component graph sets it for the faults of components.
    /// Equality ignores it.</summary>
    public DateTimeOffset? Since { get; init; }

    public HealthEffect Effect => Kind.Effect ?? Level switch
    {
        FaultLevel.Error => HealthEffect.Unhealthy,
        FaultLevel.Warning => HealthEffect.Degraded,
        _ => HealthEffect.None,
    };

    public string Cause => FaultText.Render(Kind.Cause, this) + (More > 0 ? $" (and {More} more)" : "");

    public string Remedy => FaultText.Render(RemedyTemplate, this);

    public RemedyText RemedyParts => RemedyText.Create(RemedyTemplate, this);

    public string RemedyTemplate
    {
        get
        {
            if (Kind.PodRemedy is not null && this[InPod].Length > 0) return Kind.PodRemedy;
            return this[Promtail].Length > 0 ? Kind.PromtailRemedy ?? Kind.Remedy : Kind.Remedy;
        }
    }

    /// <summary>The cause and the remedy in one text, for logs and health messages. The semicolon between them is part
    /// of the protocol between nodes.</summary>
    public string Message => Remedy is { Length: > 0 } remedy ? $"{Cause}; {remedy}" : Cause;

    /// <returns>"" if the fault has no such fact.</returns>
    public string this[string name] => Facts.LastOrDefault(fact => fact.Name == name)?.Value ?? "";

    /// <param name="value">Null or "" adds nothing.</param>
    public Fault With(string name, string? value) => string.IsNullOrEmpty(value)
        ? this : this with { Facts = [.. Facts, new Fact(name, FaultText.Cut(value, FactLengthMax))] };

    public Fault With(string name, long value) => With(name, value.ToString(CultureInfo.InvariantCulture));

    /// <summary>Adds a numeric fact, unless the value is zero or negative.</summary>
    public Fault WithPositive(string name, long value) => value > 0 ? With(name, value) : this;

    /// <summary>Stores the duration in whole seconds.</summary>
    public Fault With(string name, TimeSpan value) => With(name, (long)Math.Round(value.TotalSeconds));

    /// <summary>Adds a fact that only selects an optional part of a template.</summary>
    public Fault With(string name, bool isSet) => With(name, isSet ? "true" : null);

    /// <summary>Returns a fault of another kind, with this one's subject and facts.</summary>
    public Fault ChangeKind(FaultKind kind) => new(kind, Subject) { Facts = Facts };

    /// <summary>Makes the remedy name the settings of a component, in the syntax of its configuration.</summary>
    /// <param name="component">The id of the component, or of one of its destinations.</param>
    public Fault FitTo(string component, bool isPromtail) =>
        With(Owner, component[(component.LastIndexOf('/') + 1)..]).With(Promtail, isPromtail);

    /// <summary>Keeps the first fault of each code and counts the others, so that a report has a bounded size.
    /// </summary>
    /// <returns>The merged faults, most severe first.</returns>
    public static IReadOnlyList<Fault> Merge(IEnumerable<Fault> faults) =>
    [
        .. faults.OrderByDescending(fault => ((int)fault.Effect << 8) + (int)fault.Level).GroupBy(fault => fault.Code)
            .Select(alike => alike.First() with { More = alike.Sum(fault => fault.More + 1) - 1 }),
    ];

    public bool Equals(Fault? other) => other is not null && Code == other.Code && Subject == other.Subject
        && Level == other.Level && More == other.More && Facts.SequenceEqual(other.Facts);

    public override int GetHashCode() => StringComparer.Ordinal.GetHashCode(Code + Subject);

    public override string ToString() => $"{Code}: {Message}";
}
