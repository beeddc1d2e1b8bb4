using Weir.Protocol.Syslog;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>The transport protocol of a listener.</summary>
public enum ListenerProtocol : byte
{
    Tcp,
    Udp,
}

/// <summary>The format of a listener's messages.</summary>
public enum SyslogFormat : byte
{
    [Spelling("rfc5424")]
    Rfc5424,

    [Spelling("rfc3164")]
    Rfc3164,

    /// <summary>Arbitrary lines, which are not parsed.</summary>
    Raw,
}

/// <summary><c>loki.source.syslog</c> receives syslog messages over TCP and UDP.</summary>
[Component("loki.source.syslog")]
public sealed record SyslogSourceOptions : IValidated
{
    /// <summary>Receivers of the lines.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

    /// <summary>Relabeling rules for each message. The message fields are available as <c>__syslog_…</c>
    /// labels.</summary>
    [Argument("relabel_rules")]
    public RelabelRules RelabelRules { get; init; } = RelabelRules.Empty;

    /// <summary>An address to listen on.</summary>
    [Block("listener")]
    public IReadOnlyList<ListenerOptions> Listeners { get; init; } = [];

    internal IEnumerable<ListenerOptions> UsedListeners => Listeners.Where((_, index) => !IsDuplicate(index));

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var listener in Listeners.Where((_, index) => IsDuplicate(index)))
            problems.AddUnusable("listener", $"a second one on {listener.Address} is ignored", "use another port");
    }

    /// <summary>Whether an earlier listener has the same protocol and address. Port 0 is never a duplicate, because the
    /// system chooses a port. Nor is an address that is not known yet.</summary>
    private bool IsDuplicate(int index)
    {
        var listener = Listeners[index];
        return listener.Address.Length > 0 && !listener.Address.EndsWith(":0", StringComparison.Ordinal)
            && Listeners.Take(index).Any(other =>
                other.Protocol == listener.Protocol && other.Address == listener.Address);
    }
}

/// <summary><c>listener</c> sets an address to listen on, and the format of the messages.</summary>
public sealed record ListenerOptions : IValidated, IListenerOptions
{
    /// <summary><c>host:port</c>. With <c>:port</c> it listens on all addresses of the host.</summary>
    [Argument("address", Required = true)]
    public string Address { get; init; } = "";

    /// <summary>Transport protocol.</summary>
    [Argument("protocol")]
    public ListenerProtocol Protocol { get; init; }

    /// <summary>TCP connections without a message for this long are closed. 0 means that they stay open.</summary>
    [Range(Min = "0s"), Clamped]
    [Argument("idle_timeout")]
    [Wait]
    public TimeSpan IdleTimeout { get; init; }

    /// <summary>Whether each structured data parameter is available to the relabeling rules, as the label
    /// <c>__syslog_message_sd_ID_NAME</c>.</summary>
    [Argument("label_structured_data")]
    public bool LabelStructuredData { get; init; }

    /// <summary>Labels for every line.</summary>
    [Argument("labels")]
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Maximum message length in bytes. A longer message is split into several lines of at most this length. 0
    /// means 8,192.</summary>
    [Range(Min = "0", Max = "16777216"), Clamped]
    [Argument("max_message_length")]
    public int MessageBytesMax { get; init; } = 8192;

    /// <summary>Has no effect: a timestamp without a year always gets the year that puts it nearest to the current
    /// time.</summary>
    [Argument("rfc3164_default_to_current_year")]
    public bool DefaultToCurrentYear { get; init; }

    /// <summary>Whether messages without text become empty lines. Otherwise their structured data is the line, and
    /// they are dropped if they have none. Applies only to the format <c>rfc5424</c>.</summary>
    [Argument("rfc5424_allow_empty_msg")]
    public bool AllowEmptyMessage { get; init; }

    /// <summary>Format of the messages.</summary>
    [Argument("syslog_format")]
    public SyslogFormat Format { get; init; }

    /// <summary>Maximum number of UDP senders whose host names are cached.</summary>
    [Range(Min = "1", Max = "65536"), Clamped]
    [Argument("udp_host_cache_size")]
    public int HostCacheSize { get; init; } = 128;

    /// <summary>Has no effect: the queue is limited in bytes.</summary>
    [Argument("udp_queue_size")]
    public int QueueSize { get; init; } = 10;

    /// <summary>Whether a line gets the timestamp of its message. Otherwise it gets the time of its arrival.</summary>
    [Argument("use_incoming_timestamp")]
    public bool UseIncomingTimestamp { get; init; }

    /// <summary>Whether a line is the whole message with its header, not only its text. Applies only to the format
    /// <c>rfc5424</c>.</summary>
    [Argument("use_rfc5424_message")]
    public bool UseWholeMessage { get; init; }

    /// <summary>Options for messages in the format <c>raw</c>.</summary>
    [Block("raw_format_options")]
    public RawFormatOptions Raw { get; init; } = new();

    /// <summary>Fields that Cisco devices add.</summary>
    [Block("rfc3164_cisco_components")]
    public CiscoOptions Cisco { get; init; } = new();

    /// <summary>Certificate for TLS over TCP. With certificate authorities, clients need a certificate too.</summary>
    [Block("tls_config")]
    public TlsOptions? Tls { get; init; }

    ListenerArguments IListenerOptions.Listener => new("address", IsUdp: Protocol == ListenerProtocol.Udp);

    internal int MessageBytes => MessageBytesMax == 0 ? 8192 : MessageBytesMax;

    /// <summary>The byte that ends each raw message. Null if the framing is detected from the sender's first
    /// byte.</summary>
    internal byte? Delimiter => Format != SyslogFormat.Raw ? null : Raw.UseNullTerminator ? (byte)0 : (byte)'\n';

    /// <summary>As in Promtail and Alloy, a block without a certificate or CA does not turn TLS on.</summary>
    internal TlsOptions? UsedTls => Tls is { HasCertificate: false, CaFile: "", CaPem: "" } ? null : Tls;

    /// <summary>Whether both have the same address, protocol and TLS settings, so that a running listener can be
    /// kept.</summary>
    internal bool ListensLike(ListenerOptions other) =>
        Address == other.Address && Protocol == other.Protocol && OptionEquality.AreEqual(Tls, other.Tls);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (!ListenAddress.TryParse(Address, out _))
            problems.Add("address", $"\"{Address}\" is not a valid listen address", "use host:port or :port");
        if (Cisco.Parts != CiscoParts.None && Format != SyslogFormat.Rfc3164)
            problems.Warn("rfc3164_cisco_components", "it has no effect", "set syslog_format = \"rfc3164\"");
        if (Raw.UseNullTerminator && Format != SyslogFormat.Raw)
            problems.Warn("raw_format_options", "it has no effect", "set syslog_format = \"raw\"");
        if (Tls is null) return;
        if (Protocol == ListenerProtocol.Udp)
            problems.Warn("tls_config", "it is ignored: messages over UDP are not encrypted", "use TCP, or remove it");
        else if (UsedTls is null)
            problems.Warn("tls_config", "it has no certificate, so TLS is off", "set cert_file and key_file");
        else if (!Tls.HasCertificate)
            problems.Add("tls_config", "a TLS listener requires a certificate", "set cert_file and key_file");
    }
}

/// <summary><c>raw_format_options</c> are for messages in the format <c>raw</c>.</summary>
public sealed record RawFormatOptions
{
    /// <summary>Whether lines end with a zero byte. Otherwise they end with a line feed.</summary>
    [Argument("use_null_terminator_delimiter")]
    public bool UseNullTerminator { get; init; }
}

/// <summary><c>rfc3164_cisco_components</c> specifies the fields that Cisco devices add to messages.</summary>
public sealed record CiscoOptions
{
    /// <summary>Turns all fields on.</summary>
    [Argument("enable_all")]
    public bool EnableAll { get; init; }

    /// <summary>Whether messages have a message counter.</summary>
    [Argument("message_counter")]
    public bool MessageCounter { get; init; }

    /// <summary>Whether messages have a sequence number.</summary>
    [Argument("sequence_number")]
    public bool SequenceNumber { get; init; }

    /// <summary>Whether messages have a host name.</summary>
    [Argument("hostname")]
    public bool Hostname { get; init; }

    /// <summary>Whether timestamps have fractions of a second.</summary>
    [Argument("second_fractions")]
    public bool SecondFractions { get; init; }

    internal CiscoParts Parts => EnableAll
        ? CiscoParts.All
        : (MessageCounter ? CiscoParts.MessageCounter : 0) | (SequenceNumber ? CiscoParts.Sequence : 0)
            | (Hostname ? CiscoParts.Hostname : 0) | (SecondFractions ? CiscoParts.SecondFractions : 0);
}
