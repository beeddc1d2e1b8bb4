using System.Globalization;

namespace Weir.Node.OperatingSystem.Http.Server;

internal enum ParameterKind : byte { Text, Flag, Integer, Choice }

/// <summary>A query parameter of a route of the admin API. An empty value counts as no value.</summary>
internal sealed record ApiParameter(string Name, ParameterKind Kind, string Description)
{
    public static ApiParameter Tenant => Text("tenant", "Only this tenant.");

    public static ApiParameter Node => Text("node", "Only this node, by name or id.");

    public bool IsRequired { get; init; }

    public bool IsRepeatable { get; init; }

    /// <summary>The name of a parameter without which this one would have no effect.</summary>
    public string? Requires { get; init; }

    public long Minimum { get; private init; }

    public long Maximum { get; private init; }

    public IReadOnlyList<string> Choices { get; private init; } = [];

    /// <summary>A parameter whose value the route checks itself.</summary>
    public static ApiParameter Text(string name, string description) => new(name, ParameterKind.Text, description);

    public static ApiParameter Flag(string name, string description) => new(name, ParameterKind.Flag, description);

    public static ApiParameter Integer(string name, string description, long minimum, long maximum = long.MaxValue) =>
        new(name, ParameterKind.Integer, description) { Minimum = minimum, Maximum = maximum };

    public static ApiParameter Choice(string name, string description, params string[] choices) =>
        new(name, ParameterKind.Choice, description) { Choices = choices };

    /// <returns>The value in the one spelling that routes compare with; null if it is invalid.</returns>
    public string? Normalize(string value) => Kind switch
    {
        _ when value.Length == 0 => value,
        ParameterKind.Flag => value.ToLowerInvariant() switch
        {
            "true" or "1" => "true",
            "false" or "0" => "false",
            _ => null,
        },
        ParameterKind.Integer => IsInRange(value) ? value : null,
        ParameterKind.Choice =>
            Choices.FirstOrDefault(choice => choice.Equals(value, StringComparison.OrdinalIgnoreCase)),
        _ => value,
    };

    /// <summary>Names the valid values, for an error message.</summary>
    public string DescribeValues() => Kind switch
    {
        ParameterKind.Flag => "true or false",
        ParameterKind.Integer when Maximum == long.MaxValue => $"an integer, {Minimum} or more",
        ParameterKind.Integer => $"an integer from {Minimum} to {Maximum}",
        _ => $"{string.Join(", ", Choices.SkipLast(1))} or {Choices[^1]}",
    };

    private bool IsInRange(string value) =>
        long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number >= Minimum && number <= Maximum;
}
