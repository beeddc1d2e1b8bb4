using System.Text;

namespace Weir.Routing.Expressions.LogQl;

/// <summary>A lenient logfmt grammar that rejects nothing. The OpenTelemetry bridge uses it to decide whether a body
/// already consists of pairs.</summary>
/// <remarks>Stages and queries use Go's grammar, <see cref="Foundation.Text.LogfmtScanner"/>. Unlike that one, this
/// accepts quotes and equals signs in bare words, unknown escapes and unclosed quotes.</remarks>
public static class Logfmt
{
    /// <summary>Splits a line into pairs: <c>key=value key="quoted value" flag</c>. A key without a value gets the
    /// empty string.</summary>
    public static IEnumerable<(string Key, string Value)> Pairs(string line)
    {
        for (var at = 0; at < line.Length;)
        {
            if (line[at] <= ' ')
            {
                at++;
                continue;
            }

            var start = at;
            while (at < line.Length && line[at] > ' ' && line[at] != '=') at++;
            var key = line[start..at];
            if (at >= line.Length || line[at] != '=')
            {
                yield return (key, "");
                continue;
            }

            at++;
            var value = at < line.Length && line[at] == '"' ? Quoted(line, ref at) : Plain(line, ref at);
            if (key.Length > 0) yield return (key, value);
        }
    }

    private static string Plain(string line, ref int at)
    {
        var start = at;
        while (at < line.Length && line[at] > ' ') at++;
        return line[start..at];
    }

    private static string Quoted(string line, ref int at)
    {
        var text = new StringBuilder();
        for (at++; at < line.Length && line[at] != '"'; at++)
        {
            if (line[at] != '\\' || at + 1 >= line.Length) text.Append(line[at]);
            else
                text.Append(line[++at] switch
                {
                    'n' => '\n',
                    't' => '\t',
                    'r' => '\r',
                    var other => other,
                });
        }

        at++;
        return text.ToString();
    }
}
