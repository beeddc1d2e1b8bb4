using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Recovery;

/// <summary>Handles mistakes that occur in real configurations and that Alloy rejects. If the intent is certain, the
/// statement is dropped, renamed or completed, with a warning. Otherwise it is rejected with a hint that shows the
/// correct form.</summary>
/// <remarks>It rewrites the syntax tree before the checks, so that later steps see only valid Alloy.</remarks>
internal sealed class SyntaxRecovery(bool discoversDocker, DiagnosticBag diagnostics)
{
    private const string Code = "foreign-argument";

    // The bodies of these blocks contain components, like a file.
    private static readonly string[] Modules = ["declare", "foreach", "template"];

    /// <param name="trees">Files that together are one configuration.</param>
    /// <param name="diagnostics">Receives warnings for the repairs, and errors for what could not be repaired.</param>
    public static IReadOnlyList<SyntaxTree> Recover(IReadOnlyList<SyntaxTree> trees, DiagnosticBag diagnostics)
    {
        var discovers = trees.Any(tree => tree.Body.Blocks.Any(block => block.Name == ImpliedTargets.Discovery));
        var recovery = new SyntaxRecovery(discovers, diagnostics);
        return [.. trees.Select(tree => tree with { Body = recovery.Recover(tree.Body, "") })];
    }

    private BodySyntax Recover(BodySyntax body, string block)
    {
        var statements = new List<StatementSyntax>(body.Statements.Count);
        var changed = false;
        foreach (var statement in body.Statements)
        {
            var before = statements.Count;
            Recover(statement, block, statements);
            changed |= statements.Count != before + 1 || !ReferenceEquals(statements[before], statement);
        }

        return changed ? new BodySyntax(body.Place, statements) : body;
    }

    private void Recover(StatementSyntax statement, string outer, List<StatementSyntax> kept)
    {
        if (outer.Length == 0 && statement is BlockSyntax { Name: "server" } server)
        {
            PromtailServer.Report(server, diagnostics, Code);
            return;
        }

        if (ForeignStatement.Find(outer, statement) is { } foreign)
        {
            statement = Repair(statement, foreign)!;
            if (statement is null) return;
        }

        if (statement is not BlockSyntax block)
        {
            kept.Add(statement);
            return;
        }

        var body = Recover(block.Body, Modules.Contains(block.Name) ? "" : block.Name);
        if (!ReferenceEquals(body, block.Body)) block = With(block, body, block.Name);
        if (block.Name == ImpliedTargets.Source && block.Label is not null
            && block.Body.Attributes.All(attribute => attribute.Name != "targets"))
            block = ImpliedTargets.Complete(block, discoversDocker, diagnostics, kept);
        kept.Add(block);
    }

    /// <returns>The repaired statement; null if it is dropped.</returns>
    private StatementSyntax? Repair(StatementSyntax statement, ForeignStatement foreign)
    {
        var message = $"\"{statement.Name}\" {foreign.Message}";
        if (foreign.Verdict == ForeignVerdict.Refused)
        {
            diagnostics.Error(statement.NamePlace, message, foreign.Hint, Code);
            return null;
        }

        var isRenamed = foreign.Verdict == ForeignVerdict.Renamed;
        diagnostics.Warning(
            statement.NamePlace, message, isRenamed ? $"write {foreign.Hint}" : foreign.Hint, Code);
        if (!isRenamed) return null;
        return statement is AttributeSyntax attribute
            ? new AttributeSyntax(foreign.Hint, attribute.NamePlace, attribute.Value)
            : With((BlockSyntax)statement, ((BlockSyntax)statement).Body, foreign.Hint);
    }

    internal static BlockSyntax With(BlockSyntax block, BodySyntax body, string name) =>
        new(name, block.NamePlace, block.Label, body, block.Open, block.Close);
}
