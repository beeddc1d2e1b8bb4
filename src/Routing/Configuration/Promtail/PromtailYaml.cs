using System.Text.RegularExpressions;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>Reads the documents of a YAML text, and follows aliases and merge keys. The length, depth and number of
/// values are limited, with aliases counted as if they were expanded.</summary>
/// <remarks>The strict YAML of Promtail's configuration, also used for rule files and pipeline tests: scalars stay text
/// with their place in the file, and a duplicate key is an error. Compare <see cref="AlloyYaml"/>.</remarks>
internal sealed partial class PromtailYaml
{
    /// <summary>The maximum length of the text, in UTF-16 units: a hundred times the largest known
    /// configuration.</summary>
    public const int LengthMax = 4 * 1024 * 1024;

    /// <summary>The maximum nesting of lists and maps. Promtail's own schema needs 12 levels, and each nested
    /// <c>match</c> two more.</summary>
    public const int DepthMax = 64;

    /// <summary>The maximum number of values, including keys, after expanding aliases.</summary>
    public const int NodesMax = 200_000;

    private readonly ExpandedText _text;
    private readonly DiagnosticBag _diagnostics;
    private readonly IParser _events;
    private readonly YamlAnchors<(YamlNode Node, int Count)> _anchors = new(DepthMax);
    private int _nodes;

    private PromtailYaml(ExpandedText text, DiagnosticBag diagnostics)
    {
        (_text, _diagnostics) = (text, diagnostics);
        _events = new GuardedParser(new YamlDotNet.Core.Parser(new StringReader(text.Text)));
    }

    /// <summary>Reads the first document.</summary>
    /// <returns>Null if the document cannot be read. The reason has been reported.</returns>
    public static YamlNode? Read(ExpandedText text, DiagnosticBag diagnostics) =>
        Read(text, diagnostics, document => document.ReadFirst());

    /// <returns>The documents before the first one that cannot be read, which has been reported.</returns>
    public static List<YamlNode> ReadAll(ExpandedText text, DiagnosticBag diagnostics)
    {
        var roots = new List<YamlNode>();
        Read(text, diagnostics, document =>
        {
            document._events.Consume<StreamStart>();
            while (document._events.TryConsume<DocumentStart>(out _))
            {
                var root = document.ReadNode(0);
                document._events.Consume<DocumentEnd>();
                roots.Add(root);
            }
            return null;
        });
        return roots;
    }

    private static YamlNode? Read(ExpandedText text, DiagnosticBag diagnostics, Func<PromtailYaml, YamlNode?> read)
    {
        if (text.Text.Length > LengthMax)
        {
            diagnostics.Error(text.PlaceOf(0, 0), $"the file is longer than {LengthMax} characters",
                "check that this is the right file");
            return null;
        }
        text.ReportDamage(diagnostics);
        var stray = YamlCharacters.Find(text.Text);
        if (stray is { BreaksSyntax: false })
            diagnostics.Suspect(text.PlaceOf(stray.Offset, stray.Offset + 1), stray.Message, stray.Hint);
        var document = new PromtailYaml(text, diagnostics);
        try
        {
            return read(document);
        }
        catch (YamlException wrong)
        {
            document.Report(wrong, stray);
            return null;
        }
        catch (LimitException limit)
        {
            diagnostics.Error(limit.Place, limit.Message);
            return null;
        }
    }

    private YamlNode ReadFirst()
    {
        _events.Consume<StreamStart>();
        if (_events.Accept<StreamEnd>(out _)) return new YamlMap(_text.PlaceOf(0, 0), []);
        _events.Consume<DocumentStart>();
        var root = ReadNode(0);
        _events.Consume<DocumentEnd>();
        if (_events.Accept<DocumentStart>(out var second))
            _diagnostics.Warning(PlaceOf(second), "only the first document of the file is read",
                "remove the others, and the --- before them");
        return root;
    }

    private YamlNode ReadNode(int depth)
    {
        var next = _events.Current ?? throw new YamlException("unexpected end of the document");
        var place = PlaceOf(next);
        if (depth > DepthMax) throw TooDeep(place);
        Count(1, place);
        if (_events.TryConsume<AnchorAlias>(out var alias)) return Follow(alias, place, depth);
        var (before, start) = (_nodes, _anchors.Begin(depth));
        var (anchor, node) = next switch
        {
            Scalar => (((NodeEvent)next).Anchor, ReadScalar(place)),
            SequenceStart => (((NodeEvent)next).Anchor, ReadList(place, depth)),
            MappingStart => (((NodeEvent)next).Anchor, ReadMap(place, depth)),
            _ => throw new YamlException(next.Start, next.End, "expected a value"),
        };
        _anchors.End(start, anchor, (node, _nodes - before));
        return node;
    }

    private static LimitException TooDeep(SourcePlace place) =>
        new(place, $"the file is nested more than {DepthMax} levels deep");

    private YamlNode Follow(AnchorAlias alias, SourcePlace place, int depth)
    {
        var outcome = _anchors.Follow(alias.Value, depth, out var known);
        Count(known.Count, place);
        return outcome switch
        {
            AliasOutcome.Followed => known.Node,
            AliasOutcome.TooDeep => throw TooDeep(place),
            AliasOutcome.TooLarge => throw new LimitException(place, $"the file's {_anchors.TooLarge}"),
            // The message omits the alias's name, because it may be a password that begins with *.
            _ => throw new YamlException(alias.Start, alias.End, "there is no anchor for this alias"),
        };
    }

    private YamlNode ReadScalar(SourcePlace place)
    {
        var scalar = _events.Consume<Scalar>();
        var isPlain = scalar.Style == ScalarStyle.Plain && (scalar.Tag.IsEmpty || scalar.Tag.IsNonSpecific);
        _anchors.AddText(scalar.Value);
        return new YamlScalar(place, scalar.Value, isPlain) { Gap = YamlSecrets.FindGap(scalar) };
    }

    private YamlNode ReadList(SourcePlace place, int depth)
    {
        var items = new List<YamlNode>();
        _events.Consume<SequenceStart>();
        while (!_events.TryConsume<SequenceEnd>(out _)) items.Add(ReadNode(depth + 1));
        return new YamlList(place, items);
    }

    private YamlNode ReadMap(SourcePlace place, int depth)
    {
        var entries = new List<YamlEntry>();
        var keys = new Dictionary<string, SourcePlace>(StringComparer.Ordinal);
        var merged = new List<YamlNode>();
        _events.Consume<MappingStart>();
        while (!_events.TryConsume<MappingEnd>(out _))
        {
            var read = ReadNode(depth + 1);
            if (read is not YamlScalar key)
                throw new LimitException(read.Place, "a list or map cannot be the name of a field");
            var value = ReadNode(depth + 1);
            if (key is { IsPlain: true, Text: "<<" }) merged.Add(value);
            else if (keys.TryAdd(key.Text, key.Place)) entries.Add(new YamlEntry(key, value));
            else
                _diagnostics.Error(key.Place, $"\"{key.Text}\" is set twice",
                    $"the first is on line {keys[key.Text].Line}; remove one of them");
        }
        foreach (var value in merged) Merge(value, entries, keys);
        return new YamlMap(place, entries);
    }

    private void Merge(YamlNode value, List<YamlEntry> entries, Dictionary<string, SourcePlace> keys)
    {
        switch (value)
        {
            case YamlMap map:
                foreach (var entry in map.Entries)
                    if (keys.TryAdd(entry.Key.Text, entry.Key.Place)) entries.Add(entry);
                break;
            case YamlList list when list.Items.All(item => item is YamlMap):
                foreach (var item in list.Items) Merge(item, entries, keys);
                break;
            default:
                _diagnostics.Error(value.Place, "<< can only merge maps", "use an anchor that refers to a map");
                break;
        }
    }

    private void Count(int nodes, SourcePlace place)
    {
        _nodes += nodes;
        if (_nodes > NodesMax)
            throw new LimitException(place, $"the file has more than {NodesMax} values after expanding aliases");
    }

    private void Report(YamlException wrong, StrayCharacter? stray)
    {
        const string Invalid = "the file is not valid YAML: ";
        if (stray is { BreaksSyntax: true })
        {
            _diagnostics.Error(_text.PlaceOf(stray.Offset, stray.Offset + 1), Invalid + stray.Message, stray.Hint);
            return;
        }
        var place = _text.PlaceOf((int)wrong.Start.Index, (int)wrong.End.Index);
        _diagnostics.Error(place, Invalid + wrong.Message.TrimEnd('.'), FindUnseenMistake(place)
            ?? "quote strings that contain any of : # { } [ ] & * % @ `, or begin with one of them");
    }

    /// <summary>Names a mistake that is masked or hard to see. The parser often fails one line after it.</summary>
    private static string? FindUnseenMistake(SourcePlace place)
    {
        for (var line = Math.Max(1, place.Line - 1); line <= place.Line; line++)
        {
            var text = place.Source.LineText(line).ToString();
            if (text.TrimStart() is ['–' or '—', ' ', ..]) return $"line {line} begins with a typographic dash: use -";
            if (UnseparatedKey().IsMatch(text) && place.Source.Redacted.ShowLine(line) != text)
                return $"in line {line}, put a colon and a space before the value";
        }

        return null;
    }

    [GeneratedRegex(@"^[ -]*\w[\w-]*(?::(?!//)\S| *= *[^\s=]| +[^\s:])")]
    private static partial Regex UnseparatedKey();

    private SourcePlace PlaceOf(ParsingEvent node)
    {
        var end = node is Scalar or AnchorAlias ? node.End : node.Start;
        return _text.PlaceOf((int)node.Start.Index, (int)end.Index);
    }

    // On some broken texts, YamlDotNet throws InvalidOperationException instead of a YamlException.
    private sealed class GuardedParser(IParser parser) : IParser
    {
        public ParsingEvent? Current => parser.Current;

        public bool MoveNext()
        {
            try
            {
                return parser.MoveNext();
            }
            catch (InvalidOperationException)
            {
                var place = parser.Current?.End ?? Mark.Empty;
                throw new YamlException(place, place, "cannot parse the text after this point");
            }
        }
    }

    private sealed class LimitException(SourcePlace place, string message) : Exception(message)
    {
        public SourcePlace Place { get; } = place;
    }
}
