using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Routing.Configuration.Loading;

/// <summary>Records where files have syntax errors, so that damaged statements cause no follow-up errors.</summary>
internal sealed class SyntaxErrors
{
    private readonly Dictionary<SourceFile, int[]> _offsets = [];
    private readonly HashSet<Diagnostic> _all = [];

    /// <summary>Whether an error may have hidden a whole statement.</summary>
    public bool MissesStatements { get; set; }

    public void Add(SyntaxTree tree)
    {
        int[] errors =
        [
            .. tree.Diagnostics.Where(found => found.Severity == DiagnosticSeverity.Error)
                .Select(found => found.Place.Offset).Order(),
        ];
        _offsets[tree.Source] = errors;
        _all.UnionWith(tree.Diagnostics);
        MissesStatements |= tree.Body.Statements.Sum(CountIn) < errors.Length;
    }

    public bool Contains(Diagnostic found) => _all.Contains(found);

    public int CountIn(StatementSyntax statement)
    {
        // Implied statements come from a generated source, which has no errors.
        var errors = _offsets.GetValueOrDefault(statement.Place.Source, []);
        return IndexFrom(errors, statement.Place.End + 1) - IndexFrom(errors, statement.Place.Offset);
    }

    // Returns the index of the first offset that is not smaller. Offsets are distinct: a line has at most one error.
    private static int IndexFrom(int[] offsets, int least)
    {
        var index = Array.BinarySearch(offsets, least);
        return index < 0 ? ~index : index;
    }
}
