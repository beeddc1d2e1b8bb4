using Weir.Protocol.Batches;
using Weir.Protocol.Dns;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Node.Collect.Metrics.Exporters.Blackbox;

/// <summary>The protocol with which a module probes its targets.</summary>
public enum ProbeKind
{
    Http,
    Tcp,
    Dns,
    Icmp,

    /// <summary>Not supported, but accepted so that the other modules in the same file work.</summary>
    Grpc,
}

/// <summary>The IP version that a probe prefers.</summary>
public enum ProbeProtocol
{
    [Spelling("ip6")]
    Ip6,

    [Spelling("ip4")]
    Ip4,
}

/// <summary>A module in a blackbox_exporter configuration: how to probe, and what counts as success.</summary>
public sealed record ProbeModule : IValidated
{
    [Argument("prober", Required = true)]
    public ProbeKind Prober { get; init; }

    /// <summary>The probe's timeout. 0 means slightly less than the scrape's timeout.</summary>
    [Argument("timeout")]
    public TimeSpan Timeout { get; init; }

    [Block("http")]
    public HttpProbeOptions Http { get; init; } = new();

    [Block("tcp")]
    public TcpProbeOptions Tcp { get; init; } = new();

    [Block("dns")]
    public DnsProbeOptions Dns { get; init; } = new();

    [Block("icmp")]
    public IcmpProbeOptions Icmp { get; init; } = new();

    [Argument("grpc")]
    public Value? Grpc { get; init; }

    /// <summary>Why the module cannot be used; null if it can.</summary>
    internal string? Mistake { get; private init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Prober == ProbeKind.Dns && Dns.QueryName.Length == 0) problems.Add("dns", "query_name is required");
    }

    /// <summary>Reads the modules of a file.</summary>
    /// <param name="problem">The first error, or "" if there is none.</param>
    /// <param name="isUsed">Returns whether a target uses a module. An error in an unused module only makes that module
    /// unusable. If null, all count as used.</param>
    public static IReadOnlyDictionary<string, ProbeModule> ReadAll(
        string yaml, out string problem, Func<string, bool>? isUsed = null)
    {
        var modules = new Dictionary<string, ProbeModule>(StringComparer.Ordinal);
        if (YamlOptionsReader.ParseYaml(yaml, out problem) is not { } file) return modules;
        var all = (file as ObjectValue)?.Fields.FirstOrDefault(field => field.Key == "modules").Value as ObjectValue;
        if (all is null)
        {
            problem = "no modules are defined";
            return modules;
        }

        foreach (var (name, fields) in all.Fields)
        {
            var module = YamlOptionsReader.Read<ProbeModule>(fields, $"modules.{name}", out var mistake);
            modules[name] = module ?? new ProbeModule { Mistake = mistake };
            if (module is not null || isUsed?.Invoke(name) == false) continue;
            problem = mistake;
            break;
        }

        return modules;
    }

    /// <summary>Adds a problem for each invalid regular expression of an argument.</summary>
    internal static void CheckPatterns(IEnumerable<string> patterns, string name, OptionProblems problems)
    {
        foreach (var pattern in patterns)
            if (!GoRegex.TryCompile(pattern, out _, out var error)) problems.Add(name, error);
    }
}

/// <summary>Arguments that all probers have.</summary>
public sealed record ProbeRoute
{
    [EmptyIsDefault]
    [Argument("preferred_ip_protocol")]
    public ProbeProtocol Preferred { get; init; }

    /// <summary>Whether to use the other IP version if the host has no address of the preferred one.</summary>
    [Argument("ip_protocol_fallback")]
    public bool FallsBack { get; init; } = true;

    /// <summary>The local address to send from. If empty, the system chooses.</summary>
    [Argument("source_ip_address")]
    public string Source { get; init; } = "";
}

/// <summary>A regular expression check on a response header.</summary>
public sealed record HeaderMatch : IValidated
{
    [Argument("header", Required = true)]
    public string Header { get; init; } = "";

    [Argument("regexp", Required = true)]
    public string Pattern { get; init; } = "";

    /// <summary>Whether responses without the header pass.</summary>
    [Argument("allow_missing")]
    public bool AllowsMissing { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Header.Length == 0) problems.Add("header", "a header name is required");
        if (Pattern.Length == 0) problems.Add("regexp", "it must not be empty");
        ProbeModule.CheckPatterns([Pattern], "regexp", problems);
    }
}

/// <summary>The compression that is accepted for a response body.</summary>
public enum ProbeCompression
{
    Gzip,
    Br,
    Deflate,
    Identity,
}

/// <summary>Prober <c>http</c>.</summary>
public sealed record HttpProbeOptions : IValidated
{
    [Inline]
    public ProbeRoute Route { get; init; } = new();

    /// <summary>Authentication, TLS, proxy and redirects.</summary>
    [Inline]
    public HttpClientOptions Client { get; init; } = new();

    /// <summary>Accepted status codes. If empty, 200 to 299 are accepted.</summary>
    [Argument("valid_status_codes")]
    public IReadOnlyList<int> ValidStatusCodes { get; init; } = [];

    /// <summary>Accepted versions, such as <c>HTTP/1.1</c> or <c>HTTP/2.0</c>. If empty, any is accepted.</summary>
    [Argument("valid_http_versions")]
    public IReadOnlyList<string> ValidVersions { get; init; } = [];

    [Argument("method")]
    public string Method { get; init; } = "GET";

    [Argument("headers")]
    public IReadOnlyDictionary<string, string> Headers { get; init; } = new Dictionary<string, string>();

    [Argument("body")]
    [ShownAs(OptionKind.Secret)]
    public string Body { get; init; } = "";

    /// <summary>A file with the request body. It is read for each probe.</summary>
    [Argument("body_file")]
    public string BodyFile { get; init; } = "";

    [EmptyIsDefault]
    [Argument("compression")]
    public ProbeCompression Compression { get; init; }

    /// <summary>Whether to leave name resolution to the proxy.</summary>
    [Argument("skip_resolve_phase_with_proxy")]
    public bool LeavesNameToProxy { get; init; }

    /// <summary>The deprecated inverse of <c>follow_redirects</c>.</summary>
    [Argument("no_follow_redirects")]
    public bool StaysPut { get; init; }

    [Argument("fail_if_ssl")]
    public bool FailsIfTls { get; init; }

    [Argument("fail_if_not_ssl")]
    public bool FailsIfNotTls { get; init; }

    [Argument("fail_if_body_matches_regexp")]
    public IReadOnlyList<string> UnwantedBodies { get; init; } = [];

    [Argument("fail_if_body_not_matches_regexp")]
    public IReadOnlyList<string> WantedBodies { get; init; } = [];

    [Block("fail_if_header_matches")]
    public IReadOnlyList<HeaderMatch> UnwantedHeaders { get; init; } = [];

    [Block("fail_if_header_not_matches")]
    public IReadOnlyList<HeaderMatch> WantedHeaders { get; init; } = [];

    /// <summary>Maximum size of the response body. 0 means no limit, or 16 MiB if regular expressions check the
    /// body.</summary>
    [Argument("body_size_limit")]
    public ByteSize BodySizeLimit { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Body.Length > 0 && BodyFile.Length > 0) problems.Add("body_file", "cannot be combined with body");
        ProbeModule.CheckPatterns(UnwantedBodies, "fail_if_body_matches_regexp", problems);
        ProbeModule.CheckPatterns(WantedBodies, "fail_if_body_not_matches_regexp", problems);
    }
}

/// <summary>One step of a TCP dialogue: wait for a line, send a line, and optionally start TLS.</summary>
public sealed record TalkStep : IValidated
{
    /// <summary>A regular expression. Lines are read until one matches it.</summary>
    [Argument("expect")]
    public string Expected { get; init; } = "";

    /// <summary>The line to send. <c>${1}</c> refers to a capture group of <c>expect</c>.</summary>
    [Argument("send")]
    [ShownAs(OptionKind.Secret)]
    public string Answer { get; init; } = "";

    /// <summary>Labels of <c>probe_expect_info</c>.</summary>
    [Block("labels")]
    public IReadOnlyList<ExpectLabel> Labels { get; init; } = [];

    [Argument("starttls")]
    public bool StartsTls { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems) => ProbeModule.CheckPatterns([Expected], "expect", problems);
}

/// <summary>A label that is taken from an expected line.</summary>
public sealed record ExpectLabel : IValidated
{
    [Argument("name", Required = true)]
    public string Name { get; init; } = "";

    /// <summary>The label's value. <c>${1}</c> refers to a capture group of <c>expect</c>.</summary>
    [Argument("value")]
    public string Value { get; init; } = "";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (!LabelText.IsName(Name)) problems.Add("name", "it is not a valid label name");
    }
}

/// <summary>Prober <c>tcp</c>.</summary>
public sealed record TcpProbeOptions
{
    [Inline]
    public ProbeRoute Route { get; init; } = new();

    [Block("query_response")]
    public IReadOnlyList<TalkStep> Talk { get; init; } = [];

    [Argument("tls")]
    public bool HasTls { get; init; }

    [Block("tls_config")]
    public TlsOptions Tls { get; init; } = new();
}

/// <summary>Prober <c>icmp</c>.</summary>
public sealed record IcmpProbeOptions
{
    [Inline]
    public ProbeRoute Route { get; init; } = new();

    [Argument("dont_fragment")]
    public bool DontFragment { get; init; }

    /// <summary>The payload size of the echo request in bytes. 0 means 28.</summary>
    [Argument("payload_size")]
    [Range(Min = "0", Max = "65507")]
    public int PayloadBytes { get; init; }

    /// <summary>The TTL or hop limit of the echo request. 0 means the system's default.</summary>
    [Argument("ttl")]
    [Range(Min = "0", Max = "255")]
    public int HopsMax { get; init; }
}

/// <summary>Prober <c>dns</c>.</summary>
public sealed record DnsProbeOptions : IValidated
{
    [Inline]
    public ProbeRoute Route { get; init; } = new();

    [Argument("query_name")]
    public string QueryName { get; init; } = "";

    [Argument("query_type")]
    public string QueryType { get; init; } = "ANY";

    /// <summary><c>udp</c> or <c>tcp</c>.</summary>
    [Argument("transport_protocol")]
    public string Transport { get; init; } = "udp";

    [Argument("recursion_desired")]
    public bool Recurses { get; init; } = true;

    /// <summary>Accepted response codes. If empty, only NOERROR is accepted.</summary>
    [Argument("valid_rcodes")]
    public IReadOnlyList<string> ValidCodes { get; init; } = [];

    [Block("validate_answer_rrs")]
    public RecordRules Answers { get; init; } = new();

    [Block("validate_authority_rrs")]
    public RecordRules Authorities { get; init; } = new();

    [Block("validate_additional_rrs")]
    public RecordRules Additional { get; init; } = new();

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Transport is not ("udp" or "tcp")) problems.Add("transport_protocol", "it must be udp or tcp");
        if (DnsReply.TypeOf(QueryType) == 0)
            problems.Add("query_type", $"\"{QueryType}\" is not a supported type");
    }
}

/// <summary>Regular expression checks on the records of a DNS response, each record in zone file format.</summary>
public sealed record RecordRules : IValidated
{
    [Argument("fail_if_matches_regexp")]
    public IReadOnlyList<string> NoneMay { get; init; } = [];

    /// <summary>Despite the name, the probe fails unless all records match, as in blackbox_exporter.</summary>
    [Argument("fail_if_all_match_regexp")]
    public IReadOnlyList<string> AllMatch { get; init; } = [];

    [Argument("fail_if_not_matches_regexp")]
    public IReadOnlyList<string> AllMust { get; init; } = [];

    [Argument("fail_if_none_matches_regexp")]
    public IReadOnlyList<string> OneMust { get; init; } = [];

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        ProbeModule.CheckPatterns(NoneMay, "fail_if_matches_regexp", problems);
        ProbeModule.CheckPatterns(AllMatch, "fail_if_all_match_regexp", problems);
        ProbeModule.CheckPatterns(AllMust, "fail_if_not_matches_regexp", problems);
        ProbeModule.CheckPatterns(OneMust, "fail_if_none_matches_regexp", problems);
    }

    /// <returns>Why the records fail; "" when they pass.</returns>
    public string ProblemOf(IReadOnlyList<string> records)
    {
        bool Matches(string pattern, string text) =>
            GoRegex.TryCompile(pattern, out var regex, out _) && regex.IsMatch(text);

        if (records.Count == 0 && AllMust.Count + OneMust.Count > 0) return "there is no record to match";
        if (NoneMay.Any(pattern => records.Any(record => Matches(pattern, record)))) return "forbidden record found";
        if (AllMust.Concat(AllMatch).Any(pattern => records.Any(record => !Matches(pattern, record))))
            return "a record does not match";
        return OneMust.Count > 0 && !OneMust.Any(pattern => records.Any(record => Matches(pattern, record)))
            ? "no record matches" : "";
    }
}
