using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Weir.Routing.Configuration.Library;

/// <summary>The output of the YAML parser, for code that needs spans and no values.</summary>
internal static class YamlEvents
{
    /// <summary>The nesting levels of the stream, the document and the outermost node.</summary>
    private const int OuterLevels = 3;

    /// <returns>Null if the text is not valid YAML, or is nested too deeply.</returns>
    public static List<ParsingEvent>? TryRead(string text, int depthMax)
    {
        var parser = new Parser(new StringReader(text));
        var events = new List<ParsingEvent>();
        var depth = 0;
        try
        {
            while (depth <= depthMax + OuterLevels && parser.MoveNext())
            {
                events.Add(parser.Current!);
                depth += parser.Current!.NestingIncrease;
            }
        }
        catch (Exception invalid) when (invalid is YamlException or InvalidOperationException)
        {
            return null;
        }

        return depth == 0 && IsWellFormed(events) ? events : null;
    }

    /// <summary>Checks that lists and maps end properly. For some broken texts, YamlDotNet reports no error, but ends a
    /// list as a map or omits a value.</summary>
    private static bool IsWellFormed(List<ParsingEvent> events)
    {
        var open = new Stack<(ParsingEvent Start, int Nodes)>();
        var nodes = 0;
        foreach (var next in events)
        {
            if (next.NestingIncrease < 0)
            {
                if (!open.TryPop(out var outer) || (next is MappingEnd && nodes % 2 == 1)) return false;
                if ((next is MappingEnd) != (outer.Start is MappingStart)) return false;
                if ((next is SequenceEnd) != (outer.Start is SequenceStart)) return false;
                nodes = outer.Nodes + 1;
            }
            else if (next.NestingIncrease > 0)
            {
                open.Push((next, nodes));
                nodes = 0;
            }
            else nodes++;
        }

        return true;
    }
}
