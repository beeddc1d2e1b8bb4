using System.Reflection;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Binding;

/// <summary>Decides the kind of an option, and of the entries of a map.</summary>
internal static class OptionKinds
{
    private const string ParameterLabel = "__param_";

    private static readonly string[] SecretWords =
    [
        "password", "passwd", "secret", "token", "credential", "key", "auth", "passphrase", "cookie",
        "connection_string",
    ];

    private static readonly string[] OftenMistyped =
        ["password", "passphrase", "credentials", "bearer_token", "client_secret"];

    /// <summary>The headers whose values are shown. Any other header may carry credentials, whatever its
    /// name.</summary>
    private static readonly HashSet<string> PublicHeaders = new(StringComparer.OrdinalIgnoreCase)
    {
        "Accept", "Content-Type", "Host", "User-Agent", "X-Scope-OrgID",
    };

    /// <summary>The kind follows from the argument's type and name, so a new option usually needs no attribute.
    /// </summary>
    public static OptionKind Classify(OptionSlot argument)
    {
        var declared = argument.Property.GetCustomAttribute<ShownAsAttribute>();
        if (declared is not null) return declared.Kind;
        var member = ValueTypes.MapElement(argument.Type);
        var element = member ?? argument.Type;
        element = ValueTypes.ListElement(element) ?? element;
        var named = member is not null ? ClassifyMap(argument.Name)
            : element == typeof(string) ? ClassifyText(argument.Name) : OptionKind.Plain;
        return element == typeof(Secret) && named == OptionKind.Plain ? OptionKind.Secret : named;
    }

    public static OptionKind ClassifyMap(string name) => GetLastWord(name) switch
    {
        "header" or "headers" => OptionKind.Headers,
        "params" => OptionKind.Parameters,
        _ => OptionKind.Plain,
    };

    public static OptionKind ClassifyText(string name) =>
        GetLastWord(name) is "url" or "endpoint" or "address" or "host" or "server" or "servers"
            || name == "metrics_path" ? OptionKind.Url : OptionKind.Plain;

    /// <summary>The kind of a map's entry. Some labels of a target become part of its URL.</summary>
    public static OptionKind ClassifyEntry(OptionKind map, string key) => map switch
    {
        OptionKind.Headers => PublicHeaders.Contains(key) ? OptionKind.Plain : OptionKind.Header,
        OptionKind.Header => key == "files" ? OptionKind.Plain : OptionKind.Secret,
        OptionKind.Parameters when key == DisplayUrl.TargetParameter => OptionKind.Url,
        OptionKind.Parameters => DisplayUrl.IsHarmless(key) ? OptionKind.Plain : OptionKind.Secret,
        OptionKind.Secret => OptionKind.Secret,
        >= OptionKind.Url => OptionKind.Unknown,
        _ when key is "__address__" or "__metrics_path__" => OptionKind.Url,
        _ when key.StartsWith(ParameterLabel, StringComparison.Ordinal) =>
            ClassifyEntry(OptionKind.Parameters, key[ParameterLabel.Length..]),
        _ => map,
    };

    /// <summary>Whether a relabelling rule sets a secret parameter label to a constant, which must then be
    /// hidden.</summary>
    public static bool IsSecretReplacement(string targetLabel, string replacement) =>
        ClassifyEntry(OptionKind.Plain, targetLabel) == OptionKind.Secret
        && replacement is not (['$', _] or ['$', '{', _, '}']);

    /// <summary>Whether a name looks like that of a secret. It is used for names that the schema does not describe,
    /// such as a label or a mistyped option.</summary>
    public static bool SuggestsSecret(string name) =>
        Array.Exists(SecretWords, word => name.Contains(word, StringComparison.OrdinalIgnoreCase))
        || Suggestion.Closest(name, OftenMistyped) is not null;

    private static string GetLastWord(string name) => name[(name.LastIndexOf('_') + 1)..];
}
