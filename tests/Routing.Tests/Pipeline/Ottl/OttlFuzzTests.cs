using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Ottl;
using Weir.Support.Otlp;

namespace Weir.Routing.Tests.Pipeline.Ottl;

/// <summary>Whatever a statement is given, it changes a record or says why not: an exception would stop a
/// source.</summary>
public sealed class OttlFuzzTests
{
    private static readonly string[] Values =
    [
        "nil", "true", "0", "1", "-9223372036854775807", "9223372036854775807", "1.5", "\"\"", "\"a\"", "\"1\"",
        "\"[\"", "\"a=1 b=2\"", "[1, \"a\", nil]", """{"a": 1, "a": {"b": [nil]}}""", "attributes", "cache",
        "attributes[\"a\"]", "attributes[\"a\"][0]", "resource.attributes", "scope.name", "ParseJSON(\"{}\")",
        "0x0102030405060708", "\"%Y\"", "\"upsert\"", "\"value\"", "Now()", "Duration(\"-2562047h\")", "SHA1",
        "Unix(9223372036)", "\"ä😀\\\"\"", "[\"a\"]", "[]", "Double(\"NaN\")", "\"%[9]d%\"", "\",\"", "\"de\"",
        "\"(?P<a>.)?\"", "\"%b %Z\"",
    ];

    private static readonly Dictionary<string, object?> Known = Values.ToDictionary(value => value, ValueOf);

    private static readonly OttlContext[][] Contexts =
    [
        [OttlContext.Log, OttlContext.Resource, OttlContext.Scope], [OttlContext.Metric, OttlContext.DataPoint],
        [OttlContext.Span, OttlContext.SpanEvent],
    ];

    [Fact]
    [Trait("Kind", "Slow")]
    public void No_call_of_any_function_throws()
    {
        var understood = 0;
        Fuzz.Run(12_000, random =>
        {
            var signal = (OtlpSignal)random.Next(3);
            var context = Contexts[(int)signal][random.Next(Contexts[(int)signal].Length)];
            var statement = random.Next(2) == 0
                ? Call(random, OttlEditors.All) : $"set(attributes[\"a\"], {Call(random, OttlConverters.All)})";
            if (!TryParse(statement, context, out var parsed)) return;
            understood++;
            var batch = CollectingTelemetry.Batch(signal, RandomTelemetry.Request(random, (byte)signal));

            new OttlWalk(signal).ForEach(batch.Open(), context, record => parsed.Run(record));

            var isWhole = ExportRequest.TryInspect(signal, batch.Request, out _, out var fault);
            Assert.True(isWhole, $"{statement}: {fault}");
        });
        Assert.True(understood > 5000, $"only {understood} statements were understood");
    }

    private static string Call(Random random, IReadOnlyDictionary<string, OttlFunction> functions)
    {
        var (name, function) = functions.ElementAt(random.Next(functions.Count));
        var required = function.Parameters.Count(parameter => parameter.Default is null);
        var arguments = function.Parameters.Take(random.Next(required, function.Parameters.Length + 1))
            .Select(parameter => Argument(random, parameter));
        return $"{name}({string.Join(", ", arguments)})";
    }

    /// <summary>Mostly one that the parameter takes, so that the function runs.</summary>
    private static string Argument(Random random, OttlParameter parameter)
    {
        var value = Values[random.Next(Values.Length)];
        for (var tries = random.Next(30); tries > 0 && !IsTaken(parameter, value); tries--)
            value = Values[random.Next(Values.Length)];
        return value;
    }

    private static bool IsTaken(OttlParameter parameter, string value)
    {
        if (parameter.IsFunction != (value == "SHA1")) return false;
        if (parameter.IsTarget) return value.StartsWith("attributes", StringComparison.Ordinal) || value == "cache";
        return parameter.IsFunction || parameter.Take?.Invoke(Known[value]) is not OttlFault;
    }

    private static object? ValueOf(string value)
    {
        var record = new OttlRecord();
        if (TryParse($"set(cache[\"v\"], {value})", OttlContext.Log, out var statement)) statement.Run(record);
        return record.Cache.GetValueOrDefault("v");
    }

    private static bool TryParse(string text, OttlContext context, out OttlStatement statement)
    {
        statement = null!;
        try
        {
            statement = OttlStatement.Parse(text, context);
            return true;
        }
        catch (OttlException)
        {
            return false;
        }
    }
}
