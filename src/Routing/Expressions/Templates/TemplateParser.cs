namespace Weir.Routing.Expressions.Templates;

/// <summary>Reads Go's text/template: text and actions between <c>{{</c> and <c>}}</c>.</summary>
internal sealed class TemplateParser
{
    /// <summary>The deepest nesting of blocks and parentheses.</summary>
    public const int DepthMax = 100;

    private readonly Func<string, TemplateFunction> _find;
    private readonly IReadOnlyList<TemplatePiece> _pieces;
    private readonly List<string> _variables = ["$"];
    private readonly SortedSet<string> _fields = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TemplateNode> _definitions = new(StringComparer.Ordinal);
    private readonly List<string> _invoked = [];
    private readonly List<string> _faults = [];
    private readonly List<string> _lookups = [];
    private List<TemplateToken> _tokens = [];
    private int _piece;
    private int _at;
    private int _depth;
    private int _loops;
    private int _dots;
    private bool _readsAll;

    private TemplateParser(string text, Func<string, TemplateFunction> find) =>
        (_pieces, _find) = (TemplatePiece.Cut(text), find);

    private TemplateToken Token => _tokens[_at];

    /// <param name="text">The template.</param>
    /// <exception cref="TemplateException">The text is not a valid template.</exception>
    public static TemplateSyntax Parse(string text, Func<string, TemplateFunction> find)
    {
        var parser = new TemplateParser(text, find);
        var node = parser.Block(out var ending);
        if (ending != "") throw new TemplateException($"unexpected {{{{{ending}}}}}");
        parser._definitions.TryAdd(TemplateSyntax.MainName, node);
        parser._faults.AddRange(parser._invoked.Where(name => !parser._definitions.ContainsKey(name))
            .Select(TemplateRun.NotDefined));
        return new TemplateSyntax(
            node, [.. parser._fields], parser._readsAll, parser._definitions, [.. parser._faults.Distinct()],
            parser._lookups);
    }

    /// <summary>Reads up to <c>end</c>, <c>else</c> or the template's end.</summary>
    /// <param name="ending">The keyword that ended the block, or "" at the end of the template. The current token is
    /// the one after that keyword.</param>
    private TemplateNode.Block Block(out string ending)
    {
        if (++_depth > DepthMax) throw new TemplateException($"nests deeper than {DepthMax} blocks");
        var items = new List<TemplateNode>();
        ending = "";
        while (_piece < _pieces.Count)
        {
            var (text, action) = _pieces[_piece++];
            if (text != null)
            {
                items.Add(new TemplateNode.Text(text));
                continue;
            }

            (_tokens, _at) = (action, 0);
            if (Token is { Kind: TemplateTokenKind.Word, Text: "end" or "else" })
            {
                ending = Token.Text;
                _at++;
                break;
            }

            items.Add(Action());
        }

        _depth--;
        return new TemplateNode.Block(items);
    }

    private TemplateNode Action()
    {
        if (Token.Kind == TemplateTokenKind.Word)
        {
            var word = Token.Text;
            switch (word)
            {
                case "if" or "with":
                    _at++;
                    return Branch(word);
                case "range":
                    _at++;
                    return Range();
                case "break" or "continue":
                    if (_loops == 0) throw new TemplateException($"{{{{{word}}}}} outside {{{{range}}}}");
                    _at++;
                    ExpectEnd(word);
                    return new TemplateNode.Leave(word == "break" ? LoopExit.Break : LoopExit.Continue);
                case "define" when _depth > 1: throw new TemplateException("unexpected {{define}} in a block");
                case "define" or "template" or "block":
                    _at++;
                    return Named(word);
            }
        }

        var pipeline = Pipeline(variablesMax: 1);
        ExpectEnd("command");
        return new TemplateNode.Action(pipeline);
    }

    private void ExpectEnd(string context)
    {
        if (Token.Kind != TemplateTokenKind.End)
            throw new TemplateException($"unexpected \"{Token.Text}\" in {context}");
    }

    /// <summary>Parses <c>define</c>, <c>template</c>, or <c>block</c>, which both defines and invokes a
    /// template.</summary>
    private TemplateNode Named(string word)
    {
        if (Token.Kind != TemplateTokenKind.Text)
            throw new TemplateException($"unexpected \"{Token.Text}\" in {word}: expected a name in quotes");
        var name = _tokens[_at++].Text;
        TemplatePipeline? argument = null;
        if (word == "block" || (word == "template" && Token.Kind != TemplateTokenKind.End))
        {
            var readsAll = _readsAll;
            argument = Pipeline(variablesMax: 1);
            // Passing the dot unchanged to another template does not count as reading all its fields.
            if (argument is { Variables: [], Commands: [var only] } && IsData(only)) _readsAll = readsAll;
        }

        ExpectEnd(word);
        if (word != "template") Define(name, word);
        if (word == "define") return new TemplateNode.Block([]);
        _invoked.Add(name);
        return new TemplateNode.Invocation(name, argument);
    }

    private static bool IsData(TemplateExpression expression) => expression
        is TemplateExpression.Path { Fields: [] } or TemplateExpression.Variable { Name: "$", Fields: [] };

    /// <summary>Parses the body of a named template, which cannot see the enclosing variables. A definition that is
    /// only white space is replaced by any other.</summary>
    private void Define(string name, string word)
    {
        var (variables, loops, dots) = (_variables.ToArray(), _loops, _dots);
        _variables.RemoveRange(1, _variables.Count - 1);
        (_loops, _dots) = (0, 0);
        var body = Block(out var ending);
        if (ending != "end") throw new TemplateException($"{{{{{word}}}}} without {{{{end}}}}");
        ExpectEnd("end");
        _variables.AddRange(variables.Skip(1));
        (_loops, _dots) = (loops, dots);
        if (!_definitions.TryGetValue(name, out var known) || known.IsBlank) _definitions[name] = body;
        else if (!body.IsBlank) throw new TemplateException($"multiple definition of template \"{name}\"");
    }

    private TemplateNode.If Branch(string word)
    {
        var mark = _variables.Count;
        var condition = Pipeline(variablesMax: 1);
        ExpectEnd(word);
        var setsDot = word == "with" ? 1 : 0;
        _dots += setsDot;
        var then = Block(out var ending);
        _dots -= setsDot;
        var otherwise = Otherwise(word, ending);
        _variables.RemoveRange(mark, _variables.Count - mark);
        return new TemplateNode.If(condition, then, otherwise, SetsDot: word == "with");
    }

    private TemplateNode? Otherwise(string word, string ending)
    {
        if (ending == "end")
        {
            ExpectEnd("end");
            return null;
        }

        if (ending != "else") throw new TemplateException($"{{{{{word}}}}} without {{{{end}}}}");
        if (Token is { Kind: TemplateTokenKind.Word, Text: "if" or "with" } next && next.Text == word)
        {
            _at++;
            if (++_depth > DepthMax) throw new TemplateException($"nests deeper than {DepthMax} blocks");
            var chained = Branch(word);
            _depth--;
            return chained;
        }

        ExpectEnd("else");
        var otherwise = Block(out ending);
        if (ending != "end") throw new TemplateException($"expected {{{{end}}}} of {{{{{word}}}}}");
        return otherwise;
    }

    private TemplateNode.Range Range()
    {
        var mark = _variables.Count;
        var source = Pipeline(variablesMax: 2);
        ExpectEnd("range");
        _loops++;
        _dots++;
        var body = Block(out var ending);
        _dots--;
        _loops--;
        var otherwise = Otherwise("range", ending);
        _variables.RemoveRange(mark, _variables.Count - mark);
        return new TemplateNode.Range(source, body, otherwise);
    }

    private TemplatePipeline Pipeline(int variablesMax)
    {
        var variables = new List<string>();
        var isDeclaration = false;
        var start = _at;
        while (Token.Kind == TemplateTokenKind.Variable && variables.Count < variablesMax)
        {
            variables.Add(_tokens[_at++].Text);
            if (Token.IsSign(",")) _at++;
            else break;
        }

        if (Token.IsSign(":=") || Token.IsSign("=")) isDeclaration = _tokens[_at++].Text == ":=";
        else
        {
            variables.Clear();
            _at = start;
        }

        foreach (var name in variables)
            if (!isDeclaration && !_variables.Contains(name)) throw new TemplateException(
                $"undefined variable \"{name}\"");
        var commands = new List<TemplateExpression>();
        do commands.Add(Command(commands.Count > 0 ? commands[^1] : null));
        while (TryTakePipe());
        if (isDeclaration) _variables.AddRange(variables);
        return new TemplatePipeline(commands, variables, isDeclaration);
    }

    private bool TryTakePipe()
    {
        if (!Token.IsSign("|")) return false;
        _at++;
        return true;
    }

    /// <param name="piped">The previous command of the pipeline, whose value is passed to this one; null for the first
    /// command.</param>
    private TemplateExpression Command(TemplateExpression? piped)
    {
        if (Token.Kind == TemplateTokenKind.Word && Token.Text is not ("true" or "false" or "nil"))
        {
            if (HasFields(_at + 1)) return Behind(Operand(), piped != null);
            var function = _find(_tokens[_at++].Text);
            var readsAll = _readsAll;
            var arguments = Arguments();
            // index, get and hasKey with a constant key read only that field, so do not mark the template as using all
            // fields.
            if (function.Name is "index" or "get" or "hasKey"
                && arguments is [var data, TemplateExpression.Constant(var key)] && IsData(data))
            {
                _readsAll = readsAll;
                if (key is string name) _lookups.Add(name);
            }

            return Call(function, arguments, piped);
        }

        return Behind(Operand(), piped != null);
    }

    /// <summary>Creates a call, and records a fault if the call fails for any data.</summary>
    private TemplateExpression.Call Call(
        TemplateFunction function, IReadOnlyList<TemplateExpression> arguments, TemplateExpression? piped = null)
    {
        if (function.FaultOf(piped == null ? arguments : [.. arguments, piped]) is { } fault) _faults.Add(fault);
        return new TemplateExpression.Call(function, arguments);
    }

    private List<TemplateExpression> Arguments()
    {
        var arguments = new List<TemplateExpression>();
        while (Token.Kind != TemplateTokenKind.End && !Token.IsSign("|") && !Token.IsSign(")"))
            arguments.Add(Operand());
        return arguments;
    }

    private bool HasFields(int at) => _tokens[at] is { Kind: TemplateTokenKind.Field, FollowsSpace: false };

    /// <summary>Parses the rest of a command that starts with an operand instead of a function. Only a method can take
    /// arguments there.</summary>
    private TemplateExpression Behind(TemplateExpression operand, bool isPiped)
    {
        var isCalled = isPiped || (Token.Kind != TemplateTokenKind.End && !Token.IsSign("|") && !Token.IsSign(")"));
        if (isCalled && operand.TryCutMethod(out var target, out var name))
            return new TemplateExpression.Method(target, name, Arguments());
        if (isPiped && (operand is TemplateExpression.Constant || IsData(operand)))
            throw new TemplateException("can't pipe a value into a non-function");
        var fault = operand is TemplateExpression.Constant { Value: null } ? "nil is not a command"
            : isCalled ? "can't give an argument to a non-function" : null;
        if (fault == null) return operand;
        Arguments();
        _faults.Add(fault);
        return new TemplateExpression.Failure(fault);
    }

    private TemplateExpression Operand()
    {
        var token = Token;
        if (token.Kind == TemplateTokenKind.End) throw new TemplateException("missing value for command");
        _at++;
        var isConstant = token.Kind is TemplateTokenKind.Text or TemplateTokenKind.Number or TemplateTokenKind.Dot
            || token is { Kind: TemplateTokenKind.Word, Text: "true" or "false" or "nil" };
        if (isConstant && HasFields(_at)) throw new TemplateException($"unexpected . after \"{token.Text}\"");
        switch (token.Kind)
        {
            case TemplateTokenKind.Text: return new TemplateExpression.Constant(token.Text);
            case TemplateTokenKind.Number: return new TemplateExpression.Constant(token.Number);
            case TemplateTokenKind.Dot:
                _readsAll |= _dots == 0;
                return new TemplateExpression.Path([]);
            case TemplateTokenKind.Field:
                _fields.Add(token.Text);
                return new TemplateExpression.Path([token.Text, .. Fields()]);
            case TemplateTokenKind.Variable:
                if (!_variables.Contains(token.Text)) throw new TemplateException(
                    $"undefined variable \"{token.Text}\"");
                var fields = Fields();
                if (token.Text == "$" && fields.Count > 0) _fields.Add(fields[0]);
                _readsAll |= token.Text == "$" && fields.Count == 0;
                return new TemplateExpression.Variable(token.Text, fields);
            case TemplateTokenKind.Word:
                return token.Text switch
                {
                    "true" => new TemplateExpression.Constant(true),
                    "false" => new TemplateExpression.Constant(false),
                    "nil" => new TemplateExpression.Constant(null),
                    _ => Call(token.Text),
                };
            case TemplateTokenKind.Sign when token.Text == "(":
                return Parenthesis();
            default: throw new TemplateException($"unexpected \"{token.Text}\" in operand");
        }
    }

    /// <summary>Parses a call without arguments, and any fields that are read from its result.</summary>
    private TemplateExpression Call(string name)
    {
        var call = Call(_find(name), []);
        if (!HasFields(_at)) return call;
        return new TemplateExpression.Nested(new TemplatePipeline([call], [], IsDeclaration: false), Fields());
    }

    private TemplateExpression.Nested Parenthesis()
    {
        if (++_depth > DepthMax) throw new TemplateException($"nests deeper than {DepthMax} parentheses");
        var pipeline = Pipeline(variablesMax: 0);
        if (!Token.IsSign(")")) throw new TemplateException("unclosed left paren");
        _at++;
        _depth--;
        return new TemplateExpression.Nested(pipeline, Fields());
    }

    /// <summary>Parses the fields that directly follow a value, without a space.</summary>
    private List<string> Fields()
    {
        var fields = new List<string>();
        while (Token is { Kind: TemplateTokenKind.Field, FollowsSpace: false }) fields.Add(_tokens[_at++].Text);
        return fields;
    }
}

/// <param name="Node">The root node of the template.</param>
/// <param name="Fields">The field names that the template reads from the dot, sorted.</param>
/// <param name="ReadsAll">Whether the template uses the dot as a whole, and so needs all its fields.</param>
/// <param name="Definitions">The named templates that it defines, and the main template itself.</param>
/// <param name="Faults">The errors of those parts that fail for any data when they are reached.</param>
/// <param name="Lookups">The names that functions read from the dot, as in <c>index . "name"</c>.</param>
internal sealed record TemplateSyntax(
    TemplateNode Node, IReadOnlyList<string> Fields, bool ReadsAll,
    IReadOnlyDictionary<string, TemplateNode> Definitions, IReadOnlyList<string> Faults,
    IReadOnlyList<string> Lookups)
{
    /// <summary>The name of the main template, as in Alloy and Promtail.</summary>
    public const string MainName = "pipeline_template";
}
