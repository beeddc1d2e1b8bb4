namespace Weir.Routing.Pipeline.Ottl;

/// <summary>The entries of a span's <c>trace_state</c>: <c>a=1,b=2</c>.</summary>
/// <seealso href="https://www.w3.org/TR/trace-context/#tracestate-header"/>
internal static class OttlTraceState
{
    private const int Field = 3; // the field number of a span's trace_state
    private const int EntriesMax = 32;

    /// <returns>The value, or "" if the key is missing. Null if the trace state is malformed.</returns>
    public static object? Get(OttlRecord record, string key) => EntriesOf(record) is { } entries
        ? Array.Find(entries, entry => HasKey(entry, key))?[(key.Length + 1)..] ?? "" : null;

    /// <summary>Sets an entry, and moves it to the front of the list.</summary>
    public static OttlFault? Set(OttlRecord record, string key, object? value)
    {
        if (value is not string text) return OttlValues.Expected("a string", value);
        if (!IsPart(key) || !IsPart(text)) return new OttlFault("a trace state cannot hold this key or value");
        if (EntriesOf(record) is not { } known) return new OttlFault("the trace state is malformed");
        var entries = known.Where(entry => !HasKey(entry, key)).Prepend($"{key}={text}");
        record.Item.SetText(Field, string.Join(',', entries.Take(EntriesMax)));
        return null;
    }

    private static string[]? EntriesOf(OttlRecord record)
    {
        var entries = record.Item.Text(Field)
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return Array.TrueForAll(entries, entry => entry.AsSpan().Count('=') == 1) ? entries : null;
    }

    private static bool HasKey(string entry, string key) =>
        entry.Length > key.Length && entry[key.Length] == '=' && entry.StartsWith(key, StringComparison.Ordinal);

    private static bool IsPart(string text) =>
        text.Length > 0 && !text.AsSpan().ContainsAnyExceptInRange(' ', '~') && !text.AsSpan().ContainsAny(',', '=');
}
