using Weir.Routing.Configuration.Diagnostics;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Weir.Routing.Configuration.Library;

/// <summary>Why a YAML scalar may not have the value that its author meant.</summary>
internal enum YamlGap : byte
{
    None,

    /// <summary>Nothing, <c>null</c>, or only a comment.</summary>
    Empty,

    /// <summary>Unquoted text that begins with <c>!</c>.</summary>
    Tag,

    /// <summary>Unquoted text that begins with <c>&amp;</c>, and no value after it.</summary>
    Anchor,

    /// <summary>Unquoted text that begins with <c>*</c>, and names no anchor.</summary>
    Alias,

    /// <summary>Text with bytes that were not UTF-8.</summary>
    Garbled,

    /// <summary>Unquoted text with an invisible character.</summary>
    Invisible,
}

/// <summary>Finds credentials that valid YAML silently leaves out. No message quotes a value.</summary>
internal static class YamlSecrets
{
    private const string StandardTags = "tag:yaml.org,2002:";

    /// <summary>Groups of credential keys that are alternatives in one map: one may be empty if another is
    /// set.</summary>
    private static readonly string[][] Credentials =
    [
        ["bearer_token", "bearer_token_file", "basic_auth", "authorization", "oauth2"],
        ["password", "password_file"], ["credentials", "credentials_file"], ["client_secret", "client_secret_file"],
        ["sasl_password"], ["api_token"],
    ];

    public static YamlGap FindGap(Scalar scalar)
    {
        var isPlain = scalar.Style == ScalarStyle.Plain;
        var hasNoText = isPlain && scalar.Value.Length == 0;
        if (!scalar.Tag.IsEmpty)
        {
            var isKnown = scalar.Tag.IsNonSpecific
                || scalar.Tag.Value.StartsWith(StandardTags, StringComparison.Ordinal);
            return isKnown && !hasNoText ? YamlGap.None : YamlGap.Tag;
        }

        if (hasNoText) return scalar.Anchor.IsEmpty ? YamlGap.Empty : YamlGap.Anchor;
        return isPlain && scalar.Value is "~" or "null" or "Null" or "NULL" ? YamlGap.Empty : YamlGap.None;
    }

    /// <summary>Like <see cref="FindGap"/>, but also finds invalid UTF-8 and invisible characters.</summary>
    public static YamlGap FindStrictGap(Scalar scalar) => FindGap(scalar) switch
    {
        YamlGap.None when scalar.Value.Contains('\uFFFD', StringComparison.Ordinal) => YamlGap.Garbled,
        YamlGap.None when YamlCharacters.HasStray(scalar) => YamlGap.Invisible,
        var gap => gap,
    };

    /// <param name="parent">The key of the map that has <paramref name="key"/>.</param>
    /// <param name="isSet">Whether another key of the same map has a value.</param>
    /// <returns>Null if the value is as its author meant it.</returns>
    public static (string Message, string Hint)? FindMistake(
        string parent, string key, YamlGap gap, Func<string, bool> isSet)
    {
        if (gap == YamlGap.None) return null;
        var choices = Array.Find(Credentials, keys => keys.Contains(key));
        // Name only known credential keys in the message: a misplaced comma or colon turns a password into a key.
        var name = choices is not null ? key : parent == "headers" ? "a header" : "a value";
        const string Quote = "put the value in single quotes";
        return gap switch
        {
            YamlGap.Tag => ($"{name} begins with !, which YAML reads as a tag", Quote),
            YamlGap.Anchor => ($"{name} begins with &, which YAML reads as an anchor", Quote),
            YamlGap.Alias => ($"{name} begins with *, which YAML reads as an alias", Quote),
            YamlGap.Garbled => ($"{name} {SourceFile.NoUtf8}", SourceFile.SaveAsUtf8),
            YamlGap.Invisible => ($"{name} has an invisible character", $"remove it, or {Quote}"),
            _ when parent == "headers" || (choices is not null && !choices.Any(isSet)) =>
                ($"{name} is empty", "set it, in single quotes if it begins with #, or remove the key"),
            _ => null,
        };
    }
}
