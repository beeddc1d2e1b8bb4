using System.Buffers;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Json;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.json</c> extracts values from a JSON object.</summary>
[BlockName("stage.json")]
public sealed record JsonOptions : IStageOptions, IValidated
{
    /// <summary>Maps the name of each value to extract to a JMESPath expression. If the expression is empty, the name
    /// is used as the expression.</summary>
    [Argument("expressions")]
    public IReadOnlyDictionary<string, string?> Expressions { get; init; } = new Dictionary<string, string?>();

    /// <summary>Extracts all top-level keys that match this regular expression.</summary>
    [Argument("regex")]
    public string Regex { get; init; } = "";

    /// <summary>Whether lines that are not JSON objects are dropped. Otherwise they stay unchanged.</summary>
    [Argument("drop_malformed")]
    public bool DropMalformed { get; init; }

    /// <summary>Extracted value to read. When it is not set, the line.</summary>
    [Argument("source")]
    public string? Source { get; init; }

    public void Validate(OptionProblems problems)
    {
        if (Expressions.Count == 0 && Regex.Length == 0)
            problems.AddToBlock("extracts nothing", "set expressions = { name = \"path\" }, or a regex for the keys");
        StagePatterns.CheckSource(Source, problems);
        StagePatterns.Check("regex", Regex, problems);
        foreach (var (name, expression) in Expressions)
            CheckExpression("expressions", string.IsNullOrEmpty(expression) ? name : expression, problems);
    }

    internal static void CheckExpression(string argument, string expression, OptionProblems problems)
    {
        var hint = expression.Length <= JmesParser.LengthMax && UnquotedKeys.Quote(expression) is { } quoted
            ? AdviseQuotes(expression, quoted) : null;
        var isCompiled = JmesPath.TryCompile(expression, out _, out var error, out var isLateInGo);
        if (isLateInGo) problems.AddUnusable(argument, $"nothing is extracted by {error}");
        else if (!isCompiled) problems.Add(argument, error, hint);
        else if (hint is not null)
            problems.Warn(argument, $"JMESPath reads \"{expression}\" as arithmetic, not as a key", hint);
    }

    private static string AdviseQuotes(string expression, string quoted)
    {
        var dotted = UnquotedKeys.MayBeDottedKey(expression)
            ? $", or `\"{expression}\"` if the dots are part of the key" : "";
        return $"to extract the key, quote it: `{quoted}`{dotted}; in YAML, write ' instead of the backticks";
    }

    /// <returns>Null for an invalid expression that Promtail and Alloy accept at startup and then fail to evaluate on
    /// every line, such as a call with the wrong number of arguments. It extracts nothing.</returns>
    /// <exception cref="ComponentException">The expression is invalid in another way.</exception>
    internal static JmesPath? CompileExpression(string stage, string expression) =>
        JmesPath.TryCompile(expression, out var path, out var error, out var isLateInGo) || isLateInGo
            ? path
            : throw new ComponentException($"{stage}: {error}");

    public Stage Compile(StageCompiler compiler)
    {
        var plain = new List<(int Slot, string[] Path)>();
        var searches = new List<(int Slot, JmesPath Search, string[] Member)>();
        var member = new List<string>();
        foreach (var (name, expression) in Expressions.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            var slot = compiler.Slots.Add(name);
            var path = CompileExpression("stage.json", string.IsNullOrEmpty(expression) ? name : expression);
            if (path is null) continue;
            if (path.KeyPath is { } keys) plain.Add((slot, [.. keys]));
            else if (path.SplitMember(member) is { } rest) searches.Add((slot, rest, [.. member]));
            else searches.Add((slot, path, []));
        }

        var dotted = ListDottedKeys([.. plain.Select(pair => pair.Path)]);
        var paths = JsonPaths.Build(plain.Select(pair => pair.Path)
            .Concat(searches.Select(search => search.Member).Where(keys => keys.Length > 0))
            .Concat(dotted.Select(pair => pair.Joined)));
        return new JsonStage(new JsonPlan(
            Source is null ? -1 : compiler.Slots.Add(Source),
            paths,
            [.. plain.Select(pair => (pair.Slot, paths.LeafOf(pair.Path)))],
            [.. searches.Select(search => (search.Slot, search.Search, paths.LeafOf(search.Member)))],
            Regex.Length == 0 ? null : GoRegex.Compile(Regex),
            DropMalformed ? compiler.Dropped("malformed_json") : null,
            compiler.Failed("json", "malformed"))
        {
            DottedKeys =
            [
                .. dotted.Select(pair => new DottedKey(
                    paths.LeafOf(pair.Path), paths.LeafOf(pair.Joined), CreateNote(pair.Path, pair.Joined))),
            ],
            ReportFault = compiler.ReportFault,
        });
    }

    /// <summary>Lists the paths that would be meant if the last dots of a path were part of a key, unless the stage
    /// extracts those too.</summary>
    private static List<(string[] Path, string[] Joined)> ListDottedKeys(List<string[]> paths)
    {
        var found = new List<(string[] Path, string[] Joined)>();
        foreach (var path in paths)
        {
            for (var kept = 0; kept < path.Length - 1; kept++)
            {
                string[] joined = [.. path[..kept], string.Join('.', path[kept..])];
                if (!paths.Exists(other => other.SequenceEqual(joined))) found.Add((path, joined));
            }
        }

        return found;
    }

    private static Fault CreateNote(string[] path, string[] joined)
    {
        var expression = UnquotedKeys.Write(joined);
        return ComponentFaults.JsonKeyUnquoted.Create(UnquotedKeys.Write(path)).With("key", joined[^1])
            .With("expression", expression).With("escaped", expression.Replace("\"", "\\\"", StringComparison.Ordinal));
    }
}

/// <summary>A key with dots that an expression misses, because JMESPath reads each dot as a step into an object.
/// </summary>
/// <param name="PathLeaf">The index of the expression's token in the scanner's result.</param>
/// <param name="KeyLeaf">The index of the key's token.</param>
internal sealed record DottedKey(int PathLeaf, int KeyLeaf, Fault Note);

/// <param name="Source">Slot to read, -1 for the line.</param>
/// <param name="Plain">For each expression that is a plain key or dotted path: its slot, and the index of its token in
/// the scanner's result.</param>
/// <param name="Searches">The expressions that need the JMESPath evaluator, because they are not plain key
/// paths. Each has the index of the token on which it is evaluated, or -1 for the whole text.</param>
/// <param name="Keys">Which top-level keys to extract under their own names; null for none.</param>
/// <param name="Dropped">Null if malformed lines pass unchanged.</param>
internal sealed record JsonPlan(
    int Source, JsonPaths Paths, (int Slot, int Leaf)[] Plain, (int Slot, JmesPath Search, int Leaf)[] Searches,
    GoRegex? Keys, DropCounter? Dropped, Metric Failed)
{
    public required DottedKey[] DottedKeys { get; init; }

    public required Action<Fault> ReportFault { get; init; }
}

/// <summary>Extracts all wanted keys of a JSON line in one pass. A value is only copied if it has to be unescaped or
/// reformatted.</summary>
internal sealed class JsonStage(JsonPlan plan) : Stage
{
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _result;

    public override void Apply(StageBatch batch)
    {
        var tokens = ArrayPool<JsonToken>.Shared.Rent(plan.Paths.Count + 1);
        var found = tokens.AsSpan(0, plan.Paths.Count);
        var keys = new JsonKeys();
        var (kept, malformed) = (0, 0);
        var live = batch.Live;
        Fault? note = null;
        foreach (var entry in live)
        {
            if (batch.TryInput(entry, plan.Source, out var input))
            {
                if (TryExtract(batch, entry, input, found, keys)) note ??= FindMissedKey(found);
                else
                {
                    malformed++;
                    if (plan.Dropped is not null) continue;
                }
            }

            live[kept++] = entry;
        }

        ArrayPool<JsonToken>.Shared.Return(tokens);
        if (plan.Dropped is { } dropped) batch.Truncate(kept, dropped);
        else if (malformed > 0) plan.Failed.Add(malformed);
        if (note is not null) plan.ReportFault(note);
    }

    private Fault? FindMissedKey(ReadOnlySpan<JsonToken> tokens)
    {
        foreach (var (path, key, note) in plan.DottedKeys)
            if (tokens[path].Kind == JsonTokenKind.Missing && tokens[key].Kind != JsonTokenKind.Missing) return note;
        return null;
    }

    private bool TryExtract(
        StageBatch batch, int entry, ExtractedValue input, Span<JsonToken> tokens, Span<JsonKey> keys)
    {
        var text = batch.Text(input);
        if (!new JsonScanner(text, tokens, keys).TryScan(plan.Paths.Root) && !JsonValues.IsNull(text)) return false;
        foreach (var (slot, leaf) in plan.Plain)
            batch.Set(entry, slot, JsonValues.Take(batch, input.Start, tokens[leaf]));
        if (plan.Searches.Length > 0) Search(batch, entry, input, tokens);
        if (plan.Keys is not null) TakeKeys(batch, entry, input);
        return true;
    }

    /// <summary>Evaluates the JMESPath expressions. If one fails, its extracted value is left unchanged.</summary>
    private void Search(StageBatch batch, int entry, ExtractedValue input, Span<JsonToken> tokens)
    {
        var result = _result ??= new ArrayBufferWriter<byte>();
        foreach (var (slot, search, leaf) in plan.Searches)
        {
            result.ResetWrittenCount();
            var member = leaf < 0 ? (JsonToken?)null : tokens[leaf];
            var isMissing = member?.Kind == JsonTokenKind.Missing;
            var json = isMissing ? default : SelectJson(batch, input, member);
            if (!search.TryEvaluate(isMissing ? "null"u8 : batch.Text(json), result, out var kind, out _)) continue;
            var start = batch.Lines.Append(result.WrittenSpan);
            batch.Set(entry, slot, kind is JmesKind.Array or JmesKind.Object
                ? JsonValues.Container(batch, start, result.WrittenCount)
                : new ExtractedValue(KindOf(kind), start, result.WrittenCount));
        }
    }

    /// <param name="member">The token of the member that an expression reads, or null for the whole input.</param>
    private static ExtractedValue SelectJson(StageBatch batch, ExtractedValue input, JsonToken? member)
    {
        if (member is { } token)
        {
            var quote = token.Kind == JsonTokenKind.String ? 1 : 0; // the range of a string excludes its quotes
            input = ExtractedValue.Text(input.Start + token.Start - quote, token.Length + 2 * quote);
        }

        // Rewrite JSON that has raw control characters in canonical form, because the JMESPath evaluator rejects them.
        if (batch.Text(input).TrimEnd("\r\n"u8).ContainsAnyInRange((byte)0, (byte)0x1F))
            return JsonValues.Container(batch, input.Start, input.Length);
        return input;
    }

    internal static ExtractedKind KindOf(JmesKind kind) => kind switch
    {
        JmesKind.Null => ExtractedKind.Nil,
        JmesKind.Number => ExtractedKind.Number,
        JmesKind.Boolean => ExtractedKind.Bool,
        _ => ExtractedKind.String,
    };

    /// <summary>Extracts the top-level keys that match the regex. The input must already be validated.</summary>
    private void TakeKeys(StageBatch batch, int entry, ExtractedValue input)
    {
        var at = 0;
        while (true)
        {
            // Create a new scanner for each member, because extracting a value may move the arena.
            var members = new JsonScanner(batch.Text(input), []) { Offset = at };
            if (!members.TryMember(out var key, out var value)) return;
            at = members.Offset;
            var name = JsonValues.Take(batch, input.Start, key);
            if (plan.Keys!.IsMatch(batch.Text(name)))
                batch.SetNamed(entry, name.Start, name.Length, JsonValues.Take(batch, input.Start, value));
        }
    }
}
