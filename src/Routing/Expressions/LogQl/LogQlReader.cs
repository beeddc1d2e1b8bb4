namespace Weir.Routing.Expressions.LogQl;

/// <summary>The base of the LogQL parsers: holds the tokens of a query and the current position.</summary>
public abstract class LogQlReader
{
    /// <summary>The deepest nesting of parentheses and aggregations.</summary>
    private const int DepthMax = 64;

    /// <summary>The most operators in one query. Each operator can make the syntax tree one level deeper.</summary>
    private const int OperatorsMax = 500;

    private readonly string _query;
    private readonly List<LogQlToken> _tokens;
    private int _next;
    private int _depth;
    private int _operators;

    private protected LogQlReader(string query)
    {
        _query = query;
        _tokens = LogQlLexer.Scan(query);
    }

    private protected LogQlToken Current => _tokens[_next];

    private protected LogQlToken Next => _tokens[Math.Min(_next + 1, _tokens.Count - 1)];

    /// <summary>Counts one level of nesting for parentheses or a function. Call <see cref="Leave"/> at its
    /// end.</summary>
    private protected void Enter()
    {
        if (++_depth > DepthMax) throw Fault($"the query nests deeper than {DepthMax}");
    }

    private protected void Leave() => _depth--;

    private protected void CountOperator()
    {
        if (++_operators > OperatorsMax) throw Fault($"the query has more than {OperatorsMax} operators");
    }

    private protected LogQlToken Take()
    {
        var token = Current;
        if (token.Kind != LogQlTokenKind.End) _next++;
        return token;
    }

    /// <param name="keyword">A keyword in lower case, an operator or a punctuation mark.</param>
    private protected bool TryTake(string keyword)
    {
        if (Current.Keyword != keyword) return false;
        _next++;
        return true;
    }

    /// <returns>-1 after a minus; 1 after a plus, or without a sign.</returns>
    private protected int TakeSign() => TryTake("+") || !TryTake("-") ? 1 : -1;

    private protected string TakeName(string what) =>
        Current.Kind == LogQlTokenKind.Name ? Take().Text : throw Fault($"expected {what}, found {Current}");

    private protected string TakeText() => Current.Kind == LogQlTokenKind.Text
        ? Take().Text : throw Fault($"expected a quoted string, found {Current}");

    private protected void Expect(string sign)
    {
        if (!Current.Is(sign)) throw Fault($"expected \"{sign}\", found {Current}");
        Take();
    }

    private protected void ExpectEnd()
    {
        if (Current.Kind != LogQlTokenKind.End) throw Fault($"unexpected {Current} after the query");
    }

    private protected LogQlException Fault(string message) => Fault(message, Current);

    private protected LogQlException Fault(string message, LogQlToken at) => new(_query, at.Position, message);
}
