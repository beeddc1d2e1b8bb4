namespace Weir.Routing.Expressions.LogQl;

/// <summary>A LogQL query is invalid, or uses a feature that Weir does not support.</summary>
/// <param name="position">The zero-based offset of the offending character.</param>
public sealed class LogQlException(string query, int position, string message)
    : Exception($"parse error at line {LineOf(query, position)}, col {ColumnOf(query, position)}: {message}")
{
    public int Position => position;

    private static int LineOf(string query, int position) => query.AsSpan(0, position).Count('\n') + 1;

    private static int ColumnOf(string query, int position) =>
        position - query.AsSpan(0, position).LastIndexOf('\n');
}
