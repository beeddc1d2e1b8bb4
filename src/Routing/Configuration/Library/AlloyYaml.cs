using System.Globalization;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Weir.Routing.Configuration.Library;

/// <summary>Parses YAML into values. A plain scalar becomes null, a boolean, or a decimal or hexadecimal number as in
/// the core schema of YAML 1.2. Any other scalar is a string, including <c>0o17</c> and <c>.inf</c>.</summary>
/// <remarks>It is used for <c>encoding.from_yaml</c> and for data files, such as targets and tenants. It builds no
/// intermediate tree, and does not limit the number of values, except for those that aliases add. By default, the last
/// of two equal keys wins.</remarks>
internal static class AlloyYaml
{
    /// <exception cref="FunctionException">The text is not valid YAML. The message gives the position, but not the
    /// content.</exception>
    /// <param name="asText">Whether numbers and booleans are kept as written, as strings, and merge keys are
    /// followed.</param>
    public static Value Parse(string text, bool asText = false) => Parse(text, asText, gaps: null);

    /// <summary>Reads scalars as text, so that <c>007</c> keeps its zeros. Rejects duplicate keys and further
    /// documents, which would otherwise be ignored.</summary>
    /// <param name="gaps">The scalars that may not have the intended value, keyed by reference, each with the reason
    /// and line.</param>
    /// <exception cref="FunctionException">The YAML is invalid. The message gives the position, but not the
    /// content.</exception>
    public static Value ParseStrictly(string text, out Dictionary<Value, (YamlGap Gap, long Line)> gaps) =>
        Parse(text, asText: true, gaps = new(ReferenceEqualityComparer.Instance));

    /// <param name="gaps">Receives the scalars that may not have the intended value. Null unless the text is read
    /// strictly.</param>
    private static Value Parse(string text, bool asText, Dictionary<Value, (YamlGap Gap, long Line)>? gaps)
    {
        text = PastedYaml.Clean(text);
        try
        {
            var events = new YamlDotNet.Core.Parser(new StringReader(text));
            events.Consume<StreamStart>();
            if (events.Accept<StreamEnd>(out _)) return NullValue.Instance;
            events.Consume<DocumentStart>();
            var root = new Reader(events, asText, gaps).Read(0);
            if (gaps is null) return root;
            events.Consume<DocumentEnd>();
            return events.Accept<DocumentStart>(out var next)
                ? throw new FunctionException(0, $"the YAML has a second document (line {next.Start.Line})") : root;
        }
        catch (InvalidOperationException)
        {
            // YamlDotNet's scanner rejects some texts with this exception.
            throw new FunctionException(0, YamlCharacters.Explain(text, "the text is not valid YAML"));
        }
        catch (YamlException wrong)
        {
            // A position past the end would not help the user, and the scanner counts it differently.
            throw new FunctionException(0, YamlCharacters.Explain(text, wrong.Start.Index >= text.TrimEnd().Length
                ? "the text is not valid YAML: unexpected end of input"
                : $"the text is not valid YAML (line {wrong.Start.Line}, column {wrong.Start.Column})"));
        }
    }

    private sealed class Reader(IParser events, bool asText, Dictionary<Value, (YamlGap Gap, long Line)>? gaps)
    {
        private readonly YamlAnchors<Value> _anchors = new(Syntax.Parser.NestingMax);

        public Value Read(int depth)
        {
            if (depth > Syntax.Parser.NestingMax) throw TooDeep();
            if (events.TryConsume<AnchorAlias>(out var alias)) return Follow(alias, depth);
            var start = _anchors.Begin(depth);
            var node = events.Consume<NodeEvent>();
            var value = node switch
            {
                Scalar scalar => ReadScalar(scalar),
                SequenceStart => ReadSequence(depth),
                _ => ReadMapping(depth),
            };
            _anchors.End(start, node.Anchor, value);
            return value;
        }

        private static FunctionException TooDeep() =>
            new(0, $"the YAML is nested more than {Syntax.Parser.NestingMax} levels deep");

        private Value Follow(AnchorAlias alias, int depth) => _anchors.Follow(alias.Value, depth, out var known) switch
        {
            AliasOutcome.Followed => known,
            AliasOutcome.TooDeep => throw TooDeep(),
            AliasOutcome.TooLarge => throw new FunctionException(
                0, $"the YAML's {_anchors.TooLarge} (line {alias.Start.Line}): use fewer or smaller aliases"),
            _ when gaps is not null => AddGap(NullValue.Instance, YamlGap.Alias, alias),
            _ => throw new FunctionException(
                0, $"the YAML refers to an anchor that does not exist (line {alias.Start.Line})"),
        };

        private Value ReadScalar(Scalar scalar)
        {
            _anchors.AddText(scalar.Value);
            return AddGap(OfScalar(scalar), gaps is null ? YamlGap.None : YamlSecrets.FindStrictGap(scalar), scalar);
        }

        private Value AddGap(Value value, YamlGap gap, ParsingEvent node)
        {
            if (gaps is null || gap == YamlGap.None) return value;
            if (value is NullValue) value = new NullValue(); // gaps is keyed by reference, so use a new instance
            gaps[value] = (gap, node.Start.Line);
            return value;
        }

        private ArrayValue ReadSequence(int depth)
        {
            var elements = new List<Value>();
            while (!events.TryConsume<SequenceEnd>(out _)) elements.Add(Read(depth + 1));
            return new ArrayValue(elements);
        }

        private ObjectValue ReadMapping(int depth)
        {
            var fields = new List<KeyValuePair<string, Value>>();
            var keys = gaps is null ? null : new HashSet<string>(StringComparer.Ordinal);
            while (!events.TryConsume<MappingEnd>(out _))
            {
                var key = events.TryConsume<Scalar>(out var scalar)
                    ? scalar.Value : throw new FunctionException(0, "the YAML has a key that is not a string");
                if (keys?.Add(key) == false)
                    throw new FunctionException(0, $"the YAML has a duplicate key (line {scalar.Start.Line})");
                _anchors.AddText(key);
                var value = Read(depth + 1);
                if (asText && key == "<<" && Merged(value) is { } merged) fields.InsertRange(0, merged);
                else fields.Add(KeyValuePair.Create(key, value));
            }
            return new ObjectValue(fields);
        }

        /// <summary>Returns the fields that a merge key (<c>&lt;&lt;</c>) adds; null unless its value is a map or a
        /// list of maps. A list is reversed, because YAML gives precedence to its first map, while
        /// <see cref="ObjectValue"/> keeps the last of two fields with the same name.</summary>
        private static IEnumerable<KeyValuePair<string, Value>>? Merged(Value value) => value switch
        {
            ObjectValue map => map.Fields,
            ArrayValue list when list.Elements.All(element => element is ObjectValue) =>
                list.Elements.Cast<ObjectValue>().Reverse().SelectMany(map => map.Fields),
            _ => null,
        };

        private Value OfScalar(Scalar scalar)
        {
            if (scalar.Style != ScalarStyle.Plain) return new StringValue(scalar.Value);
            return scalar.Value switch
            {
                "" or "~" or "null" or "Null" or "NULL" => NullValue.Instance,
                _ when asText => new StringValue(scalar.Value),
                "true" or "True" or "TRUE" => BoolValue.True,
                "false" or "False" or "FALSE" => BoolValue.False,
                _ when NumberValue.TryParse(scalar.Value, out var number) => number,
                ['0', 'x', .. var digits]
                    when long.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture,
                        out var hex)
                    => NumberValue.Of((Int128)hex),
                _ => new StringValue(scalar.Value),
            };
        }
    }
}
