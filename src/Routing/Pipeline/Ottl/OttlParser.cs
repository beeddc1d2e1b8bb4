using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Reads statements and conditions.</summary>
/// <param name="context">The context of paths that have no context prefix.</param>
internal sealed class OttlParser(string text, OttlContext context)
{
    /// <summary>The limit for nested expressions and for consecutive keys, because each level uses stack
    /// space.</summary>
    private const int DepthMax = 64;

    private static readonly string[] Comparisons = ["==", "!=", "<", ">", "<=", ">="];

    private readonly List<OttlToken> _tokens = new OttlLexer(text).Read();
    private int _at;
    private int _depth;

    private OttlToken Next => _tokens[_at];

    /// <exception cref="OttlException">The statement is invalid.</exception>
    public OttlStatement ReadStatement()
    {
        var name = Take();
        if (name.Kind != OttlTokenKind.Name) throw Fault("a statement must begin with a function such as set(…)", name);
        var edit = ReadCall(name, OttlEditors.All);
        var where = TrySkip("where") ? ReadTruth(ReadOr) : OttlNode.Of(true);
        ExpectEnd();
        return new OttlStatement(text, record => where.Get(record) switch
        {
            true => edit.Get(record),
            var other => other,
        });
    }

    /// <exception cref="OttlException">The condition is invalid.</exception>
    public OttlNode ReadCondition()
    {
        var condition = ReadTruth(ReadOr);
        ExpectEnd();
        return condition;
    }

    private OttlNode ReadOr() => ReadJunction("or", ReadAnd);

    private OttlNode ReadAnd() => ReadJunction("and", ReadNot);

    private OttlNode ReadJunction(string word, Func<OttlNode> read)
    {
        var (start, first) = (Next, read());
        if (!TrySkip(word)) return first;
        List<OttlNode> truths = [TruthOf(first, start)];
        do truths.Add(ReadTruth(read));
        while (TrySkip(word));
        return OttlExpressions.Junction(truths, decisive: word == "or");
    }

    private OttlNode ReadNot() =>
        TrySkip("not") ? OttlExpressions.Not(ReadDeeper(() => ReadTruth(ReadNot))) : ReadComparison();

    private OttlNode ReadTruth(Func<OttlNode> read)
    {
        var start = Next;
        return TruthOf(read(), start);
    }

    private OttlNode TruthOf(OttlNode node, OttlToken start) => node is { IsConstant: true, Constant: not bool }
        ? throw Fault($"{OttlValues.NameOf(node.Constant)} is not a condition", start) : OttlExpressions.Truth(node);

    private OttlNode ReadComparison()
    {
        var left = ReadSum();
        return Array.Exists(Comparisons, Next.IsSign) ? OttlExpressions.Comparison(left, Take().Text, ReadSum()) : left;
    }

    private OttlNode ReadSum() => ReadCalculation("+", "-", ReadProduct);

    private OttlNode ReadProduct() => ReadCalculation("*", "/", () => ReadDeeper(ReadValue));

    private OttlNode ReadCalculation(string one, string other, Func<OttlNode> read)
    {
        var first = read();
        var rest = new List<(string, OttlNode)>();
        while (Next.IsSign(one) || Next.IsSign(other)) rest.Add((Take().Text, read()));
        return rest.Count == 0 ? first : OttlExpressions.Calculation(first, rest);
    }

    private OttlNode ReadDeeper(Func<OttlNode> read)
    {
        if (++_depth > DepthMax) throw Fault($"expressions are nested more than {DepthMax} deep", Next);
        var node = read();
        _depth--;
        return node;
    }

    private OttlNode ReadValue()
    {
        var token = Take();
        switch (token)
        {
            case { Kind: OttlTokenKind.Literal }: return OttlNode.Of(token.Value);
            case { Kind: OttlTokenKind.Name }: return ReadNamed(token);
            case { Text: "+" }: return ReadDeeper(ReadValue);
            case { Text: "-" }:
                var number = ReadDeeper(ReadValue);
                return new OttlNode(record => OttlOperators.Negate(number.Get(record))).Fold([number]);
            case { Text: "(" }:
                var inner = ReadOr();
                Expect(")");
                return inner;
            case { Text: "[" }: return OttlExpressions.List(ReadAll("]", ReadOr));
            case { Text: "{" }: return OttlExpressions.Map(ReadAll("}", ReadPair));
            default: throw Fault("a value is missing", token);
        }
    }

    private OttlNode ReadNamed(OttlToken name)
    {
        if (name.Text == "true") return OttlNode.Of(true);
        if (name.Text == "false") return OttlNode.Of(false);
        if (name.Text == "nil") return OttlNode.Of(null);
        if (Next.IsSign("(")) return OttlKeys.OfValue(ReadCall(name, OttlConverters.All), ReadKeys());
        if (OttlConstants.All.TryGetValue(name.Text, out var constant)) return OttlNode.Of(constant);
        var parts = new List<OttlPathPart> { new(name.Text, ReadKeys()) };
        while (TrySkipSign("."))
        {
            var part = Take();
            if (part.Kind != OttlTokenKind.Name) throw Fault("a name is missing", part);
            parts.Add(new OttlPathPart(part.Text, ReadKeys()));
        }

        return At(name, () => OttlPaths.Find(parts, context));
    }

    private OttlNode[] ReadKeys()
    {
        var keys = new List<OttlNode>();
        while (TrySkipSign("["))
        {
            var (start, key) = (Next, ReadSum());
            if (key is { IsConstant: true, Constant: not (string or long) })
                throw Fault("a key must be a string or an integer", start);
            if (keys.Count == DepthMax) throw Fault($"there are more than {DepthMax} keys", start);
            keys.Add(key);
            Expect("]");
        }

        return [.. keys];
    }

    /// <summary>Reads the elements of a list or a map. Commas are optional, and a trailing comma is allowed.</summary>
    private List<T> ReadAll<T>(string end, Func<T> read)
    {
        var elements = new List<T>();
        while (!TrySkipSign(end))
        {
            if (Next.Kind == OttlTokenKind.End || Next.IsSign(")")) throw Fault($"{end} is missing", Next);
            elements.Add(read());
            TrySkipSign(",");
        }

        return elements;
    }

    private (string Key, OttlNode Node) ReadPair()
    {
        var key = Take();
        if (key.Value is not string name) throw Fault("a map key must be a string", key);
        Expect(":");
        return (name, ReadOr());
    }

    private OttlNode ReadCall(OttlToken name, IReadOnlyDictionary<string, OttlFunction> functions)
    {
        var function = Find(name, functions);
        if (function.Contexts is { } contexts && !contexts.Contains(context))
            throw Fault($"{name.Text} requires the context {OttlContexts.NameOf(contexts[0])}", name);
        var parameters = function.Parameters;
        var given = new OttlNode?[parameters.Length];
        Expect("(");
        for (var position = 0; !TrySkipSign(")"); position++)
        {
            if (position > 0) Expect(Next.Kind == OttlTokenKind.End ? ")" : ",");
            var (at, start) = (position, Next);
            if (start.Kind == OttlTokenKind.Name && _tokens[_at + 1].IsSign("="))
            {
                at = Array.FindIndex(parameters, parameter => parameter.IsNamed(start.Text));
                _at += 2;
            }
            else if (at < given.Length && given[at] is not null)
                throw Fault($"{parameters[at].Name} is given twice", start);

            if (at < 0 || at >= given.Length)
            {
                var names = string.Join(", ", parameters.Select(parameter => parameter.Name).DefaultIfEmpty("nothing"));
                throw Fault($"{name.Text} takes {names}", start);
            }

            var argument = parameters[at].IsFunction ? OttlNode.Of(Find(Take(), OttlConverters.All)) : ReadOr();
            given[at] = At(start, () => parameters[at].Bind(argument));
        }

        OttlNode[] arguments =
        [
            .. parameters.Select((parameter, at) =>
                given[at] ?? parameter.Default ?? throw Fault($"{name.Text} requires {parameter.Name}", name)),
        ];
        return function.Verify?.Invoke(arguments) is { } fault ? throw Fault(fault, name) : function.Apply(arguments);
    }

    private OttlFunction Find(OttlToken name, IReadOnlyDictionary<string, OttlFunction> functions)
    {
        if (name.Kind != OttlTokenKind.Name) throw Fault("the name of a function is missing", name);
        if (functions.TryGetValue(name.Text, out var function)) return function;
        var hint = Suggestion.DidYouMean(name.Text, functions.Keys);
        throw Fault($"the function {name.Text} is not supported{(hint is null ? "" : $" ({hint})")}", name);
    }

    private OttlToken Take() => Next.Kind == OttlTokenKind.End ? Next : _tokens[_at++];

    private bool TrySkip(string word)
    {
        if (Next.Kind != OttlTokenKind.Name || Next.Text != word) return false;
        _at++;
        return true;
    }

    private bool TrySkipSign(string sign)
    {
        if (!Next.IsSign(sign)) return false;
        _at++;
        return true;
    }

    private void Expect(string sign)
    {
        if (!TrySkipSign(sign)) throw Fault($"{sign} is missing", Next);
    }

    private void ExpectEnd()
    {
        if (Next.Kind != OttlTokenKind.End) throw Fault("unexpected trailing input", Next);
    }

    /// <summary>Runs <paramref name="make"/>, and adds the token's position to any error that it throws.</summary>
    private OttlNode At(OttlToken token, Func<OttlNode> make)
    {
        try
        {
            return make();
        }
        catch (OttlException fault)
        {
            throw Fault(fault.Message, token);
        }
    }

    private OttlException Fault(string problem, OttlToken token) =>
        new($"{problem}, at character {token.At + 1} of {text}");
}
