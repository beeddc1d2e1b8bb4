using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Relabeling;

/// <summary>A compiled relabeling rule. It works on a map of labels that has no empty values.</summary>
internal sealed class RelabelRule
{
    private const int NamePlaces = 256;

    private readonly RuleOptions _options;
    private readonly GoRegex _regex;
    private readonly GoReplacement _replacement;
    private readonly GoReplacement _target;
    private readonly string? _constant;

    // Consecutive series mostly have the same source text, such as their target's instance or their metric's name.
    private volatile Expansion? _lastExpansion;

    // The results for label names, by their hash. All targets or series of a source have much the same names.
    private MappedName?[]? _names;

    /// <exception cref="ComponentException">The regular expression is invalid.</exception>
    public RelabelRule(RuleOptions options)
    {
        _options = options;
        if (!GoRegex.TryCompileAnchored(options.Regex, out var regex, out var error))
            throw new ComponentException($"rule with regex \"{options.Regex}\": {error}");
        _regex = regex;
        _replacement = new GoReplacement(options.Replacement);
        _target = new GoReplacement(options.TargetLabel);
        // Fast path for the usual way to add or remove a label: without source labels or group references, the new
        // value is a constant.
        if (options is { Regex: "(.*)", SourceLabels.Count: 0 }
            && !RuleOptions.IsTemplate(options.Replacement) && !RuleOptions.IsTemplate(options.TargetLabel))
            _constant = options.Replacement;
    }

    /// <returns>False if the rule drops these labels.</returns>
    public bool TryApply(Dictionary<string, string> labels)
    {
        switch (_options.Action)
        {
            case RelabelAction.Replace:
                Replace(labels);
                return true;
            case RelabelAction.Keep:
                return _regex.IsMatch(Source(labels));
            case RelabelAction.Drop:
                return !_regex.IsMatch(Source(labels));
            case RelabelAction.KeepEqual:
                return labels.GetValueOrDefault(_options.TargetLabel, "") == Source(labels);
            case RelabelAction.DropEqual:
                return labels.GetValueOrDefault(_options.TargetLabel, "") != Source(labels);
            case RelabelAction.HashMod:
                Set(labels, _options.TargetLabel, Shard(Source(labels)));
                return true;
            case RelabelAction.Lowercase:
                Set(labels, _options.TargetLabel, Source(labels).ToLowerInvariant());
                return true;
            case RelabelAction.Uppercase:
                Set(labels, _options.TargetLabel, Source(labels).ToUpperInvariant());
                return true;
            case RelabelAction.LabelMap:
                MapNames(labels);
                return true;
            default:
                RemoveNames(labels);
                return true;
        }
    }

    /// <summary>Whether the rule looks at this label's value.</summary>
    public bool Reads(string name) => _options.Action switch
    {
        RelabelAction.LabelMap => _regex.IsMatch(name),
        RelabelAction.LabelDrop or RelabelAction.LabelKeep => false, // these actions only look at names
        RelabelAction.KeepEqual or RelabelAction.DropEqual when name == _options.TargetLabel => true,
        _ => _options.SourceLabels.Contains(name, StringComparer.Ordinal),
    };

    private static void Set(Dictionary<string, string> labels, string name, string value)
    {
        if (value.Length == 0) labels.Remove(name);
        else labels[name] = value;
    }

    private string Source(Dictionary<string, string> labels)
    {
        var names = _options.SourceLabels;
        if (names.Count == 1) return labels.GetValueOrDefault(names[0], "");
        var values = new string[names.Count];
        for (var i = 0; i < values.Length; i++) values[i] = labels.GetValueOrDefault(names[i], "");
        return string.Join(_options.Separator, values);
    }

    private void Replace(Dictionary<string, string> labels)
    {
        if (_constant != null)
        {
            Set(labels, _options.TargetLabel, _constant);
            return;
        }

        var source = Source(labels);
        var expansion = _lastExpansion;
        if (expansion?.Source != source)
        {
            expansion = Expand(source);
            _lastExpansion = expansion;
        }

        if (expansion.Target.Length > 0) Set(labels, expansion.Target, expansion.Value);
    }

    private Expansion Expand(string source)
    {
        if (!_regex.TryExpand(source, _target, out var target)) return new Expansion(source, "", "");
        _regex.TryExpand(source, _replacement, out var value);
        return new Expansion(source, target, value);
    }

    /// <summary>Computes the same shard as Prometheus' <c>hashmod</c>: the last 8 bytes of the text's MD5, big-endian,
    /// modulo the rule's modulus.</summary>
    private string Shard(string text)
    {
        var hash = MD5.HashData(Encoding.UTF8.GetBytes(text));
        var shard = BinaryPrimitives.ReadUInt64BigEndian(hash.AsSpan(8)) % _options.Modulus;
        return shard.ToString(CultureInfo.InvariantCulture);
    }

    private void MapNames(Dictionary<string, string> labels)
    {
        // Sorted by name, so that the same label always wins if two are mapped to one name.
        var mapped = labels.Where(label => MapName(label.Key) is not null)
            .OrderBy(label => label.Key, StringComparer.Ordinal).ToArray();
        foreach (var (name, value) in mapped) Set(labels, MapName(name)!, value);
    }

    private void RemoveNames(Dictionary<string, string> labels)
    {
        var removesMatches = _options.Action == RelabelAction.LabelDrop;
        // A dictionary allows removals while it is enumerated.
        foreach (var (name, _) in labels)
            if ((MapName(name) is not null) == removesMatches) labels.Remove(name);
    }

    /// <returns>Null if the regular expression does not match a label's name. Otherwise the new name for
    /// <c>labelmap</c>, and the same name for other actions.</returns>
    private string? MapName(string name)
    {
        var names = _names ??= new MappedName?[NamePlaces];
        ref var place = ref names[name.GetHashCode(StringComparison.Ordinal) & (NamePlaces - 1)];
        var known = Volatile.Read(ref place);
        if (known?.Name == name) return known.Result;

        var result = _regex.IsMatch(name) ? name : null;
        if (result is not null && _options.Action == RelabelAction.LabelMap)
            result = _regex.ReplaceAll(name, _replacement);
        Volatile.Write(ref place, new MappedName(name, result));
        return result;
    }

    private sealed record MappedName(string Name, string? Result);

    /// <summary>The label that a <c>replace</c> rule sets for one source text.</summary>
    /// <param name="Target">The label's name; empty if the rule sets no label.</param>
    private sealed record Expansion(string Source, string Target, string Value);
}
