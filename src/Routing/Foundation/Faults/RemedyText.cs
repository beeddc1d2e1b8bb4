using System.Text.RegularExpressions;

namespace Weir.Routing.Foundation.Faults;

/// <summary>A remedy as a sequence of texts and commands. How a command is printed depends on the affected node and on
/// the node that answers, which are known only when a problem is presented. Immutable.</summary>
/// <remarks>Commands are recognized only in the template, not in inserted facts. The exception is <c>{remedy}</c>,
/// which holds the remedy of another fault or of a node of another release.</remarks>
internal sealed partial record RemedyText
{
    private const string QuotedRemedy = "{remedy}";

    private static readonly SuggestedCommand ShowNode = CommandCatalogue.Nodes.With("NODE");

    private static readonly Part StepEnd = new(RemedySyntax.Separator, null, EndsStep: true);

    private readonly Part[] _parts;

    private RemedyText(Part[] parts) => _parts = parts;

    /// <summary>The configuration to correct is that of the writers, not of the affected node.</summary>
    public bool ReloadsWriters { get; init; }

    /// <summary>The name of the affected node; "" if there is none.</summary>
    public string Node { get; init; } = "";

    /// <summary>Where commands that act on one node have to run; "" for the node that answers.</summary>
    public string Place { get; init; } = "";

    /// <summary>The command lines in the remedy that query the node that answers.</summary>
    public IReadOnlyList<string> Commands =>
    [
        .. _parts.Select(GetCommand).OfType<SuggestedCommand>()
            .Where(command => command.Scope != CommandScope.Machine && GetPlace(command).Length == 0)
            .Select(command => command.Line).Distinct(),
    ];

    /// <param name="template">A template in the syntax of <see cref="FaultText"/>.</param>
    public static RemedyText Create(string template, Fault fault) =>
        new([.. Parse(FaultText.SelectParts(template, fault), piece => Fill(piece, fault))]);

    /// <summary>Adds the steps of another remedy.</summary>
    public RemedyText Append(RemedyText steps) =>
        new([.. _parts, StepEnd, .. steps._parts]) { ReloadsWriters = ReloadsWriters };

    public string Render() => string.Concat(_parts.Select(RenderPart));

    /// <summary>Renders each step. The template defines the steps, so a semicolon or a quote in a fact does not change
    /// them.</summary>
    public IReadOnlyList<string> RenderSteps()
    {
        List<string> steps = [""];
        foreach (var part in _parts)
        {
            if (part.EndsStep) steps.Add("");
            else steps[^1] += RenderPart(part);
        }

        return steps.FindAll(step => step.Length > 0);
    }

    public bool Equals(RemedyText? other) => other is not null && ReloadsWriters == other.ReloadsWriters
        && Node == other.Node && Place == other.Place && _parts.SequenceEqual(other._parts);

    public override int GetHashCode() => _parts.Length;

    private static IEnumerable<Part> Parse(string text, Func<string, IEnumerable<Part>> read) =>
        RemedySyntax.Split(text).SelectMany(step => Boundary().Split(step).SelectMany(read).Prepend(StepEnd)).Skip(1);

    private static IEnumerable<Part> Fill(string piece, Fault fault) => piece switch
    {
        QuotedRemedy => Parse(fault["remedy"], quoted => [CreatePart(quoted, quoted)]),
        // These two facts contain whole remedies, so split them into steps too.
        "{hint}" or "{promtail_remedy}" => Parse(FaultText.Render(piece, fault), quoted => [new Part(quoted, null)]),
        _ => [CreatePart(piece, FaultText.Render(piece, fault))],
    };

    private static Part CreatePart(string piece, string text)
    {
        var isCommand = piece.StartsWith("`weir ", StringComparison.Ordinal) && piece.EndsWith('`');
        return new Part(text, isCommand ? new SuggestedCommand(text[1..^1]) : null);
    }

    private string RenderPart(Part part)
    {
        var command = GetCommand(part);
        if (command is null) return part.Text;
        var place = GetPlace(command);
        return place.Length > 0 ? $"{command} (on {place})" : command.ToString();
    }

    private SuggestedCommand? GetCommand(Part part) =>
        part.Command == ShowNode && Node.Length > 0 ? CommandCatalogue.Nodes.With(Node) : part.Command;

    private string GetPlace(SuggestedCommand command)
    {
        if (command == CommandCatalogue.Reload && ReloadsWriters) return "each writer";
        return command.Scope == CommandScope.Node ? Place : "";
    }

    [GeneratedRegex(@"(@?`weir [^`]*`|\{(?:remedy|promtail_remedy|hint)\})")]
    private static partial Regex Boundary();

    private sealed record Part(string Text, SuggestedCommand? Command, bool EndsStep = false);
}
