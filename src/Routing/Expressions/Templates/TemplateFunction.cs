using System.Globalization;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Expressions.Templates;

/// <param name="Name">The name by which templates call the function.</param>
/// <param name="Least">The minimum number of arguments.</param>
/// <param name="Most">The maximum number of arguments.</param>
/// <param name="Body">The implementation. The number of arguments has been checked, but their types have not.</param>
internal sealed record TemplateFunction(string Name, int Least, int Most, Func<TemplateCall, object?> Body)
{
    // A placeholder time, zone and environment for test-running a call with constant arguments while the template is
    // compiled, which finds type errors early.
    private static readonly TemplateSurroundings Trial =
        new(0, TimeZoneInfo.Utc, _ => null, new TemplateChance(new Random(0)));

    public void CheckCount(int count)
    {
        if (MiscountOf(count) is { } miscount) throw new TemplateException(miscount);
    }

    /// <summary>Returns the reason why a call with these arguments always fails; null if that is not known at compile
    /// time.</summary>
    public string? FaultOf(IReadOnlyList<TemplateExpression> arguments)
    {
        if (MiscountOf(arguments.Count) is { } miscount) return miscount;
        if (!arguments.All(argument => argument is TemplateExpression.Constant)) return null;
        var run = new TemplateRun(new SortedDictionary<string, object?>(), Trial, new TemplatePatterns(),
            new TemplateZones(), new Dictionary<string, TemplateNode>());
        try
        {
            Invoke(new TemplateCall(Name, [.. arguments.Select(argument => argument.Evaluate(run, null))], run));
        }
        catch (TemplateMisfitException misfit)
        {
            return misfit.Message;
        }
        catch (TemplateException)
        {
            // Only type errors count as certain failures. Other errors are left to the execution.
        }

        return null;
    }

    private string? MiscountOf(int count) => count >= Least && count <= Most ? null
        : $"wrong number of args for {Name}: want {(Most == Least ? "" : "at least ")}{Least} got {count}";

    public object? Invoke(TemplateCall call)
    {
        CheckCount(call.Values.Length);
        var value = Body(call);
        if (value is string text) call.Run.SpendCharacters(text.Length);
        return value;
    }
}

/// <summary>The arguments of a function call. Each accessor converts an argument to the requested type.</summary>
internal sealed class TemplateCall(string name, object?[] values, TemplateRun run)
{
    public string Name => name;

    public object?[] Values => values;

    public TemplateRun Run => run;

    public int Count => values.Length;

    public object? this[int argument] => values[argument];

    /// <summary>Returns an argument that must be a string, as the functions of Go's library require.</summary>
    public string Text(int argument) => values[argument] as string ?? throw Misfit(argument, "string");

    /// <summary>Returns any argument as text, as most of Sprig's functions accept it. A missing value is "".</summary>
    public string AnyText(int argument) => values[argument] is { } value ? TemplateValues.Print(value) : "";

    public long Whole(int argument) => values[argument] switch
    {
        long number => number,
        double number => (long)number,
        bool truth => truth ? 1 : 0,
        string text when double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) =>
            long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var whole) ? whole
                : (long)number,
        string => 0,
        _ => throw Misfit(argument, "int"),
    };

    public double Real(int argument) => values[argument] switch
    {
        long number => number,
        double number => number,
        string text => double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            ? number : 0,
        _ => throw Misfit(argument, "float64"),
    };

    /// <summary>Returns any argument as an integer, as Sprig's arithmetic accepts it. A missing or non-numeric value is
    /// 0.</summary>
    public long AnyWhole(int argument) => values[argument] is long or double or bool or string ? Whole(argument) : 0;

    /// <inheritdoc cref="AnyWhole"/>
    public double AnyReal(int argument) => values[argument] is double or string ? Real(argument) : AnyWhole(argument);

    public List<object?> List(int argument) => values[argument] as List<object?> ?? throw Misfit(argument, "list");

    public SortedDictionary<string, object?> Map(int argument) =>
        values[argument] as SortedDictionary<string, object?> ?? throw Misfit(argument, "map");

    public GoRegex Pattern(int argument) => run.Patterns.Get(Text(argument));

    public TemplateMisfitException Misfit(int argument, string wanted) =>
        new($"error calling {name}: argument {argument + 1} "
        + $"is {TemplateValues.KindOf(values[argument])}; expected {wanted}");
}
