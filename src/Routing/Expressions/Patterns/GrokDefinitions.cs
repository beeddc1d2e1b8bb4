namespace Weir.Routing.Expressions.Patterns;

/// <summary>The built-in named patterns of <see cref="GrokPattern"/>. They cover the most common parts of log
/// lines.</summary>
internal static class GrokDefinitions
{
    public static IReadOnlyDictionary<string, string> All { get; } =
        OfWords().Concat(OfHosts()).Concat(OfTimes()).Concat(OfLines()).ToDictionary(StringComparer.Ordinal);

    private static Dictionary<string, string> OfWords() => new()
    {
        ["WORD"] = @"\b\w+\b",
        ["NOTSPACE"] = @"\S+",
        ["SPACE"] = @"\s*",
        ["DATA"] = ".*?",
        ["GREEDYDATA"] = ".*",
        ["GREEDYMULTILINE"] = "(?s:.*)",
        ["QUOTEDSTRING"] = """(?:"(?:\\.|[^\\"])*"|'(?:\\.|[^\\'])*'|`(?:\\.|[^\\`])*`)""",
        ["QS"] = "%{QUOTEDSTRING}",
        ["UUID"] = "[0-9A-Fa-f]{8}-(?:[0-9A-Fa-f]{4}-){3}[0-9A-Fa-f]{12}",
        ["URN"] = @"urn:[0-9A-Za-z][0-9A-Za-z-]{0,31}:[^\s]+",
        ["INT"] = "[+-]?[0-9]+",
        ["POSINT"] = @"\b[1-9][0-9]*\b",
        ["NONNEGINT"] = @"\b[0-9]+\b",
        ["BASE10NUM"] = @"[+-]?(?:[0-9]+(?:\.[0-9]+)?|\.[0-9]+)",
        ["NUMBER"] = "%{BASE10NUM}",
        ["BASE16NUM"] = "[+-]?(?:0x)?[0-9A-Fa-f]+",
        ["BASE16FLOAT"] = @"[+-]?(?:0x)?(?:[0-9A-Fa-f]+(?:\.[0-9A-Fa-f]*)?|\.[0-9A-Fa-f]+)",
        ["BOOL"] = "(?i:true|false)",
    };

    private static Dictionary<string, string> OfHosts() => new()
    {
        ["USERNAME"] = "[0-9A-Za-z._-]+",
        ["USER"] = "%{USERNAME}",
        ["EMAILLOCALPART"] = "[0-9A-Za-z!#$%&'*+/=?^_`{|}~.-]{1,64}",
        ["EMAILADDRESS"] = "%{EMAILLOCALPART}@%{HOSTNAME}",
        ["IPV4"] = @"\b(?:(?:25[0-5]|2[0-4][0-9]|1?[0-9]{1,2})\.){3}(?:25[0-5]|2[0-4][0-9]|1?[0-9]{1,2})\b",
        ["IPV6"] = "(?:[0-9A-Fa-f]{1,4}:){7}[0-9A-Fa-f]{1,4}"
            + @"|(?:[0-9A-Fa-f]{1,4}(?::[0-9A-Fa-f]{1,4}){0,6})?::(?:[0-9A-Fa-f]{1,4}(?::[0-9A-Fa-f]{1,4}){0,6})?"
            + @"(?::?(?:[0-9]{1,3}\.){3}[0-9]{1,3})?",
        ["IP"] = "(?:%{IPV4}|%{IPV6})",
        ["HOSTNAME"] = @"\b[0-9A-Za-z](?:[0-9A-Za-z_-]{0,62})(?:\.[0-9A-Za-z](?:[0-9A-Za-z_-]{0,62}))*\.?",
        ["HOST"] = "%{HOSTNAME}",
        ["IPORHOST"] = "(?:%{IP}|%{HOSTNAME})",
        ["HOSTPORT"] = "%{IPORHOST}:%{POSINT}",
        ["MAC"] = "(?:[0-9A-Fa-f]{2}[:-]){5}[0-9A-Fa-f]{2}|(?:[0-9A-Fa-f]{4}\\.){2}[0-9A-Fa-f]{4}",
        ["UNIXPATH"] = @"(?:/[^\s/]*)+",
        ["WINPATH"] = @"(?:[A-Za-z]:|\\)(?:\\[^\\?*\s]*)+",
        ["PATH"] = "(?:%{UNIXPATH}|%{WINPATH})",
        ["TTY"] = @"/dev/(?:pts|tty(?:[a-z]{1,4})?)/?[0-9]*",
        ["URIPROTO"] = @"[A-Za-z][0-9A-Za-z+.-]*",
        ["URIHOST"] = @"%{IPORHOST}(?::[0-9]+)?",
        ["URIPATH"] = @"(?:/[^\s?#]*)+",
        ["URIQUERY"] = @"[^\s#]*",
        ["URIPARAM"] = @"\?%{URIQUERY}",
        ["URIPATHPARAM"] = "%{URIPATH}(?:%{URIPARAM})?",
        ["URI"] = @"%{URIPROTO}://(?:%{USER}(?::[^@\s]*)?@)?(?:%{URIHOST})?(?:%{URIPATHPARAM})?",
    };

    private static Dictionary<string, string> OfTimes() => new()
    {
        ["MONTH"] = @"\b(?:Jan(?:uary)?|Feb(?:ruary)?|Mar(?:ch)?|Apr(?:il)?|May|June?|July?|Aug(?:ust)?"
            + @"|Sep(?:tember)?|Oct(?:ober)?|Nov(?:ember)?|Dec(?:ember)?)\b",
        ["MONTHNUM"] = "(?:1[0-2]|0?[1-9])",
        ["MONTHDAY"] = "(?:3[01]|[12][0-9]|0?[1-9])",
        ["DAY"] = "(?:Mon(?:day)?|Tue(?:sday)?|Wed(?:nesday)?|Thu(?:rsday)?|Fri(?:day)?|Sat(?:urday)?|Sun(?:day)?)",
        ["YEAR"] = "[0-9]{2}(?:[0-9]{2})?",
        ["HOUR"] = "(?:2[0-3]|[01]?[0-9])",
        ["MINUTE"] = "[0-5][0-9]",
        ["SECOND"] = "(?:60|[0-5]?[0-9])(?:[:.,][0-9]+)?",
        ["TIME"] = "%{HOUR}:%{MINUTE}(?::%{SECOND})?",
        ["DATE_US"] = "%{MONTHNUM}[/-]%{MONTHDAY}[/-]%{YEAR}",
        ["DATE_EU"] = "%{MONTHDAY}[./-]%{MONTHNUM}[./-]%{YEAR}",
        ["DATE_X"] = "%{YEAR}/%{MONTHNUM}/%{MONTHDAY}",
        ["DATE"] = "(?:%{DATE_US}|%{DATE_EU}|%{DATE_X})",
        ["DATESTAMP"] = "%{DATE}[- ]%{TIME}",
        ["TZ"] = "[A-Z]{3,4}",
        ["ISO8601_TIMEZONE"] = "(?:Z|[+-]%{HOUR}(?::?%{MINUTE})?)",
        ["TIMESTAMP_ISO8601"] =
            "%{YEAR}-%{MONTHNUM}-%{MONTHDAY}[T ]%{HOUR}:?%{MINUTE}(?::?%{SECOND})?(?:%{ISO8601_TIMEZONE})?",
        ["HTTPDATE"] = "%{MONTHDAY}/%{MONTH}/%{YEAR}:%{TIME} %{INT}",
        ["SYSLOGTIMESTAMP"] = "%{MONTH} +%{MONTHDAY} %{TIME}",
    };

    private static Dictionary<string, string> OfLines() => new()
    {
        ["LOGLEVEL"] = "(?i:trace|debug|info(?:rmation)?|notice|warn(?:ing)?|err(?:or)?|crit(?:ical)?|fatal|severe"
            + "|alert|emerg(?:ency)?)",
        ["PROG"] = @"[!-Z\\^-~]+",
        ["SYSLOGPROG"] = @"%{PROG:process.name}(?:\[%{POSINT:process.pid:int}\])?",
        ["SYSLOGHOST"] = "%{IPORHOST}",
        ["SYSLOGBASE"] = "%{SYSLOGTIMESTAMP:timestamp} %{SYSLOGHOST:host.hostname} %{SYSLOGPROG}:",
        ["HTTPDUSER"] = "(?:%{EMAILADDRESS}|%{USER})",
        ["COMMONAPACHELOG"] = "%{IPORHOST:source.address} (?:-|%{HTTPDUSER:apache.access.user.identity}) "
            + @"(?:-|%{HTTPDUSER:user.name}) \[%{HTTPDATE:timestamp}\] ""(?:%{WORD:http.request.method} "
            + @"%{NOTSPACE:url.original}(?: HTTP/%{NUMBER:http.version})?|%{DATA})"" "
            + "(?:-|%{INT:http.response.status_code:int}) (?:-|%{INT:http.response.body.bytes:int})",
        ["COMBINEDAPACHELOG"] = @"%{COMMONAPACHELOG} ""(?:-|%{DATA:http.request.referrer})"" "
            + @"""(?:-|%{DATA:user_agent.original})""",
    };
}
