using System.Globalization;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Collect.Sources.FileLog.Operators;

/// <summary>An operator's configuration is invalid or not supported.</summary>
internal sealed class OperatorException(string message, string? hint = null) : Exception(message)
{
    /// <summary>The remedy.</summary>
    public string? Hint => hint;
}

/// <summary>The keys of one operator, or of an object nested in it. The methods throw <see cref="OperatorException"/>
/// for an invalid value.</summary>
/// <param name="place">The operator's name in error messages.</param>
internal sealed class OperatorSettings(string place, ObjectValue fields)
{
    /// <summary>The hint for errors about operator expressions, which the OpenTelemetry Collector evaluates and Weir
    /// does not.</summary>
    public const string UseOttl =
        "use OTTL: otelcol.processor.transform to set values (with \"where\"), otelcol.processor.filter to drop";

    private readonly HashSet<string> _asked = new(StringComparer.Ordinal);

    /// <summary>Whether a value is <c>EXPR(…)</c>, or has one in it.</summary>
    public static bool HasExpression(string text) => text.Contains("EXPR(", StringComparison.Ordinal);

    public OperatorException Refuse(string message, string? hint = null) => new($"{place}: {message}", hint);

    /// <returns>Null if the key is not set.</returns>
    public Value? Find(string key)
    {
        _asked.Add(key);
        return fields.TryGet(key, out var value) && value is not NullValue ? value : null;
    }

    /// <param name="unsaid">The default value, or null if the key is required.</param>
    public string GetText(string key, string? unsaid = null) => Find(key) switch
    {
        null => unsaid ?? throw Refuse($"{key} is missing"),
        StringValue text => text.Text,
        NumberValue number => number.ToText(),
        var other => throw Refuse($"{key} must be a string, not {other.TypeName}"),
    };

    /// <param name="words">The allowed values. The first is the default.</param>
    public string GetWord(string key, params string[] words)
    {
        var word = GetText(key, "") is { Length: > 0 } given ? given : words[0];
        return words.Contains(word) ? word
            : throw Refuse($"{key} cannot be \"{word}\"", $"use one of {string.Join(", ", words)}");
    }

    public bool GetSwitch(string key, bool unsaid = false) => Find(key) switch
    {
        null => unsaid,
        BoolValue truth => truth.Value,
        _ => throw Refuse($"{key} must be true or false"),
    };

    /// <summary>Reads a limit on a number. 0 means no limit.</summary>
    public long GetLimit(string key, long unsaid)
    {
        if (Find(key) is null) return unsaid;
        if (!long.TryParse(GetText(key), NumberStyles.None, CultureInfo.InvariantCulture, out var limit))
            throw Refuse($"{key} must be a whole number");
        return limit > 0 ? limit : long.MaxValue;
    }

    /// <summary>Reads a limit in bytes. 0, the default, means no limit.</summary>
    public long GetSizeLimit(string key)
    {
        if (!ByteSize.TryParse(GetText(key, "0"), out var size, out var problem)) throw Refuse($"{key}: {problem}");
        return size.Bytes > 0 ? size.Bytes : long.MaxValue;
    }

    /// <inheritdoc cref="GetText"/>
    public RecordField GetField(string key, string? unsaid = null) => RecordField.Parse(GetText(key, unsaid))
        ?? throw Refuse($"{key} is not a field", "write body, attributes.name or resource[\"a.name\"]");

    /// <summary>Reads a field reference, which must not be the whole <c>attributes</c> or <c>resource</c>
    /// map.</summary>
    public RecordField GetSingleField(string key) => GetField(key) is { IsAllAttributes: false } field ? field
        : throw Refuse($"{key} must refer to a single attribute", "write attributes.name or resource[\"a.name\"]");

    /// <summary>Reads a nested object, and rejects its unknown keys.</summary>
    /// <returns>Null if the key is not set.</returns>
    public T? ReadObject<T>(string key, Func<OperatorSettings, T> read)
        where T : class
    {
        if (Find(key) is not { } value) return null;
        var inner = new OperatorSettings(
            $"{place}, {key}", value as ObjectValue ?? throw Refuse($"{key} must be an object"));
        var result = read(inner);
        inner.RefuseUnknown();
        return result;
    }

    /// <summary>Throws if the object has a key that was never read. Call it after reading all known keys.</summary>
    public void RefuseUnknown()
    {
        if (fields.Names.FirstOrDefault(name => !_asked.Contains(name)) is not { } unknown) return;
        throw Refuse($"unknown key \"{unknown}\"", Suggestion.DidYouMean(unknown, _asked)
            ?? $"valid keys: {string.Join(", ", _asked.Order(StringComparer.Ordinal))}");
    }
}
