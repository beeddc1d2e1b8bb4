using System.Text;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Pipeline.Secrets;

/// <summary>Masks secrets in log text that is sent in a notification. It masks more than <c>loki.secretfilter</c>: also
/// ordinary-looking values under a name such as <c>password</c>. A false match does little harm, because the stored
/// line stays intact. Thread-safe.</summary>
internal static class SecretMask
{
    public const string Placeholder = "***";

    /// <summary>Matches the endings of names that clearly denote a secret, unlike the plain word in "invalid token:
    /// expired".</summary>
    private const string CertainName =
        @"passw(?:or)?d|passphrase|(?:api|access|private|secret|account)[_-]?key|[\w-](?:token|secret)";

    private const string Header = "authorization|cookies?";

    private const string Name = $@"(?:{CertainName}|{Header}|token|secret|pwd|credentials?|signature|jwt"
        + @"|sess(?:ion)?[_-]?id|(?:\b|_)(?:pass|sid|auth))";

    /// <summary>Matches the text between a name, which may be quoted, and its value, which may be in a list.</summary>
    private const string Sign = @"[\\""'\]]* *(?:=>|=|:) *\[?b?";

    private const string Bare = @"[^\s&;""'\\]";

    /// <summary>Matches the gap between two arguments of a command line, or of a printed list.</summary>
    private const string Gap = @"(?:\\?[""'],)? *[ ""'\\]+";

    /// <summary>Matches the text between the name of a program and one of its short options, whose meaning depends on
    /// the program.</summary>
    private const string Arguments = @"\b[^\n|;&]*?[ ""']";

    private const string Argument = @"[^\s""'\\]+";

    /// <summary>Patterns whose value may be the cause of an error instead of a secret, as in <c>cannot read password:
    /// EOF</c>.</summary>
    private static readonly string[] AmbiguousPatterns =
    [
        $@"(?:{CertainName})(?:: *| = )([^\s&;""'\\\[]{Bare}*)",
        $@"(?:token|secret): *({Bare}*\d{Bare}*)",
        $@"--[\w-]*{Name} +({Bare}+)",
        .. Header.Split('|').Select(header => $@"{header}[:=] *\[?([^\s""'\\\[>][^\n""'\]]*)"),
    ];

    /// <summary>Matches the usual beginnings of an error's cause, and values such as <c>true</c> that only say whether
    /// there is a secret.</summary>
    private static readonly GoRegex CauseStart = GoRegex.Compile(
        @"(?i)^(?:(?:bearer|token|header|flag|option) )*(?:(?:yes|no|true|false|null|nil|none|undefined|empty|EOF"
        + "|is|has|must|not|cannot|can't|could|unable|failed|error|invalid|missing|required|expired|denied|malformed"
        + "|unauthorized|forbidden|unexpected|unknown|permission|connection|context|timeout|dial|rpc|too|oauth2|x509"
        + @")[,.:;)""']*(?:\s|\z)|[45]\d\d (?-i:[A-Z][a-z])|(?:open|read|get|post) \\?(?:/|""|tcp))");

    /// <summary>Matches a prefix such as <c>failed to read token: </c>. Go and other languages put a colon between the
    /// failed action and its cause.</summary>
    private static readonly GoRegex FailedAction = GoRegex.Compile(
        @"(?i)(?:(?:failed|unable) to|cannot|can't|could not) [a-z]+ (?:the |a )?[\w-]+: \z");

    private static readonly GoRegex Sentence = GoRegex.Compile(@"^[a-z/]+(?:: | [a-z]+ )[a-z]+(?:[ :,]|\z)");

    private static readonly GoRegex Scheme = GoRegex.Compile("^(?:basic|bearer|token) ");

    private static readonly string[] Patterns =
    [
        $@"{Name}{Sign}""((?:[^""\\\n]|\\.)+)",
        $@"{Name}{Sign}\\+""([^""\n]*[^""\n\\])",
        $@"{Name}{Sign}'([^'\n]+)",
        $@"{Name}[""']: *(\d+)",
        $@"(?:{Name}(?:\]|%5D)?|[?&](?:key|sig|code))(?:=|%3D)([^\s&;""'\\>]+)",
        $@"<[\w:.-]*{Name}(?: [^<>\n]*)?>([^<\n]+)(?:</|…)",
        @"\bbearer +([\w.~+/=-]*[\d._-][\w.~+/=-]{4,}|\w{16,})",
        @":\\?/\\?/[^\s/:""']*:([^\s/""']+)@",
        // A password in a URL that was truncated before its @.
        @"://[^\s/:@""'\[]*:(\d*[a-z][^\s/@""'…]*)(?:…|\z)",

        // Passwords in command lines and SQL statements.
        $@"(?:--[\w-]*{Name}|[ ""']-{Name})(?:\\?[""'], *| +)\\?[""']([^-""'\\\n][^""'\\\n]*)",
        $@"[ ""'](?:-(?:storepass|keypass|password)|--requirepass){Gap}({Argument})",
        $@"\b(?:mysql\w*|mariadb|7z\w?|sshpass){Arguments}(?-i:-p)(?:\\?[""'])?([^\s""'\\,\]][^\s""'\\]*)",
        $@"\b(?:sshpass|mongo\w*|login){Arguments}(?-i:-p){Gap}({Argument})",
        $@"\b(?:redis|valkey)-cli{Arguments}-a{Gap}({Argument})",
        $@"\b(?:sqlcmd|bcp|ipmitool|mosquitto_\w+|(?:un)?zip){Arguments}(?-i:-P){Gap}({Argument})",
        $@"\bldap\w+{Arguments}(?-i:-w){Gap}({Argument})",
        $@"\b(?:curl|smbclient){Arguments}(?:-[a-z]*u|--(?:proxy-)?user)(?:=|{Gap})?[\w.@+-]*[:%]({Argument})",
        $@"-pass(?:in|out)?{Gap}pass:({Argument})",
        @"(?:identified (?:with \w+ )?by|\bpassword) \\?'([^'\\\n]+)",

        // Passwords in data source names without a scheme, as in Go and Oracle, and URLs with a key in place of the
        // user.
        @"\w:([^\s""']+)@(?:(?:tcp[46]?|unix)?\(|/\w)",
        @"(?:^|[\s""'=])[\w.-]+:([^\s""'/]+)@[\w.-]+:\d{2,5}\b",
        @"(?:jdbc:oracle:\w+:|\b(?:sqlplus|expdp|impdp) (?:-\w+ )*)\w+/([^\s@""']+)",
        @"://(\w{20,})@",

        // URL paths that are credentials, such as webhooks. The host is not required, because some clients omit it.
        @"/(?:services|workflows|triggers)/(?-i:T[A-Z0-9]{8,})/([\w/]+)",
        @"/bot\d+(?::|%3A)([\w-]+)",
        @"/webhooks/\d{15,}/([\w-]+)",
        @"(?:/IncomingWebhook|/with/key|hc-ping\.com|/hooks/catch)/([\w/-]+)",
    ];

    /// <summary>Matches a long path segment after <c>/hooks/</c>, unless it consists of words.</summary>
    private static readonly SecretRule HookPath = new(
        "hook", GoRegex.Compile(@"/(?:web)?hooks?/(?:[\w-]+/)*?([\w-]{20,})"), 1, [], 0,
        [new(ExceptionTarget.Secret, [GoRegex.Compile(@"^(?:[a-zA-Z][a-z]{1,15}[_-]?)+$")], [], false)]);

    private static readonly SecretFinder Finder = new(
        [
            .. AmbiguousPatterns.Concat(Patterns)
                .Select(pattern => new SecretRule("named", GoRegex.Compile($"(?i){pattern}"), 1, [], 0, [])),
            HookPath,
            .. BuiltInRules.All,
        ],
        []);

    public static string Apply(string text)
    {
        if (text.Length == 0) return text;
        var bytes = Encoding.UTF8.GetBytes(text);
        var found = new List<FoundSecret>();
        Finder.Find(bytes, new int[Finder.BoundsMax], found, default);
        found.RemoveAll(secret => secret.Rule < AmbiguousPatterns.Length && IsCause(bytes, secret.Start));
        found.Sort((one, other) => one.Start.CompareTo(other.Start));
        var masked = new StringBuilder();
        var end = 0;
        foreach (var secret in found)
        {
            if (secret.Start >= end)
                masked.Append(Encoding.UTF8.GetString(bytes, end, secret.Start - end)).Append(Placeholder);
            end = Math.Max(end, secret.Start + secret.Length);
        }

        return masked.Append(Encoding.UTF8.GetString(bytes.AsSpan(end))).ToString();
    }

    private static bool IsCause(ReadOnlySpan<byte> text, int start)
    {
        var value = text[start..];
        return CauseStart.IsMatch(value)
            || (Sentence.IsMatch(value) && !Scheme.IsMatch(value) && FailedAction.IsMatch(text[..start]));
    }
}
