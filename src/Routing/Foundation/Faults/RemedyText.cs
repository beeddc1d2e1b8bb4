using System.Text.RegularExpressions;

namespace Weir.Routing.Foundation.Faults;

/// <summary>A remedy as a row of texts and commands. How a command is printed depends on the affected node and on the
/// node that answers, which are known only when a problem is presented. Immutable.</summary>
/// <remarks>Commands come from the catalogue's template. A fact is never read as one, except for <c>{remedy}</c>, which
/// is the remedy of another fault or of a node of another release.</remarks>
internal sealed partial record RemedyText
{
    private const string QuotedRemedy = "{remedy}";

    private static readonly SuggestedCommand ShowNode = CommandCatalogue.Nodes.With("NODE");

    private readonly Part[] _parts;

    private RemedyText(Part[] parts) => _parts = parts;

    /// <summary>The configuration to correct is that of the writers, not of the affected node.</summary>
    public bool ReloadsWriters { get; init; }

    /// <summary>The name of the affected node; "" if there is none.</summary>
    public string Node { get; init; } = "";

    /// <summary>Where commands that act on one node have to run; "" for the node that answers.</summary>
    public string Place { get; init; } = "";

    /// <summary>The lines of the commands that ask the node that answers.</summary>
    public IReadOnlyList<string> Commands =>
    [
        .. _parts.Select(GetCommand).OfType<SuggestedCommand>()
            .Where(command => command.Scope != CommandScope.Machine && GetPlace(command).Length == 0)
            .Select(command => command.Line).Distinct(),
    ];

    /// <param name="template">Of <see cref="FaultText"/>.</param>
    public static RemedyText Create(string template, Fault fault) => new(
    [
        .. Boundary().Split(FaultText.SelectParts(template, fault)).SelectMany(piece => piece == QuotedRemedy
            ? Boundary().Split(fault["remedy"]).Select(quoted => CreatePart(quoted, quoted))
            : [CreatePart(piece, FaultText.Render(piece, fault))]),
    ]);

    /// <summary>Adds the steps of another remedy.</summary>
    public RemedyText Append(RemedyText steps) =>
        new([.. _parts, new Part("; ", null), .. steps._parts]) { ReloadsWriters = ReloadsWriters };

    public string Render() => string.Concat(_parts.Select(part =>
    {
        var command = GetCommand(part);
        if (command is null) return part.Text;
        var place = GetPlace(command);
        return place.Length > 0 ? $"{command} (on {place})" : command.ToString();
    }));

    public bool Equals(RemedyText? other) => other is not null && ReloadsWriters == other.ReloadsWriters
        && Node == other.Node && Place == other.Place && _parts.SequenceEqual(other._parts);

    public override int GetHashCode() => _parts.Length;

    private static Part CreatePart(string piece, string text)
    {
        var isCommand = piece.StartsWith("`weir ", StringComparison.Ordinal) && piece.EndsWith('`');
        return new Part(text, isCommand ? new SuggestedCommand(text[1..^1]) : null);
    }

    private SuggestedCommand? GetCommand(Part part) =>
        part.Command == ShowNode && Node.Length > 0 ? CommandCatalogue.Nodes.With(Node) : part.Command;

    private string GetPlace(SuggestedCommand command)
    {
        if (command == CommandCatalogue.Reload && ReloadsWriters) return "each writer";
        return command.Scope == CommandScope.Node ? Place : "";
    }

    [GeneratedRegex(@"(@?`weir [^`]*`|\{remedy\})")]
    private static partial Regex Boundary();

    private sealed record Part(string Text, SuggestedCommand? Command);
}
