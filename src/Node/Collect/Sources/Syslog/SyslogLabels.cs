using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Syslog;
using Weir.Routing.Pipeline.Discovery;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>Computes a message's labels from the fields that the relabeling rules use.</summary>
/// <remarks>The rules run once for each combination of those fields' values. Not thread-safe.</remarks>
internal sealed class SyslogLabels
{
    /// <summary>Maximum number of cached combinations of field values, for each TCP connection or UDP listener. The
    /// cache is cleared when it is full.</summary>
    public const int CombinationsMax = 1000;

    public const string PeerHostname = "__syslog_connection_hostname";

    /// <summary>Maximum length of a cache key.</summary>
    private const int KeyBytesMax = 1024;

    /// <summary>Maximum number of structured data names for which it is cached whether a rule uses them.</summary>
    private const int NamesMax = 1024;

    private const string JobLabel = "job";
    private const string StructuredPrefix = "__syslog_message_sd_";

    private static readonly string[] Names =
    [
        "__syslog_connection_ip_address", PeerHostname, "__syslog_message_severity", "__syslog_message_facility",
        "__syslog_message_hostname", "__syslog_message_app_name", "__syslog_message_proc_id",
        "__syslog_message_msg_id", "__syslog_message_msg_counter", "__syslog_message_sequence",
    ];

    private readonly RelabelRules _rules;
    private readonly LabelSets _sets;
    private readonly IReadOnlyDictionary<string, string> _constant;
    private readonly string _component;
    private readonly bool[] _reads;
    private readonly bool _readsStructured;
    private readonly ByteCache<string?> _structured = new(NamesMax, KeyBytesMax);
    private readonly ByteCache<LabelSet?> _known = new(CombinationsMax, KeyBytesMax);
    private readonly ArrayBufferWriter<byte> _key = new(KeyBytesMax);
    private readonly ArrayBufferWriter<byte> _name = new();

    /// <param name="component">The component's id. It becomes the <c>job</c> of lines without labels, which Loki would
    /// reject.</param>
    public SyslogLabels(ListenerOptions options, RelabelRules rules, string component, LabelSets sets)
    {
        (_rules, _sets, _constant, _component) = (rules, sets, options.Labels, component);
        _reads = Array.ConvertAll(Names, rules.Reads);
        _readsStructured = options.LabelStructuredData && rules.Count > 0;
    }

    /// <summary>The number of cache misses, each of which ran the rules.</summary>
    public long Misses { get; private set; }

    /// <returns>The message's labels, or null if a rule drops the message.</returns>
    public LabelSet? Resolve(SyslogPeer peer, in SyslogMessage message, bool isParsed)
    {
        _key.ResetWrittenCount();
        Add(0, peer.Address);
        Add(1, peer.Hostname);
        if (isParsed)
        {
            Add(2, SyslogNames.OfSeverity(message.Severity));
            Add(3, SyslogNames.OfFacility(message.Facility));
            Add(4, message.Hostname);
            Add(5, message.AppName);
            Add(6, message.ProcessId);
            Add(7, message.MessageId);
            Add(8, message.MessageCounter);
            Add(9, message.Sequence);
            if (_readsStructured) AddStructured(message.StructuredData);
        }

        var key = _key.WrittenSpan;
        if (_known.TryGet(key, out var known)) return known;
        Misses++;
        return _known.Keep(key, Work(key));
    }

    private void Add(int name, ReadOnlySpan<byte> value)
    {
        if (value.IsEmpty || !_reads[name]) return;
        AddHead(name, value.Length);
        value.CopyTo(_key.GetSpan(value.Length));
        _key.Advance(value.Length);
    }

    private void AddHead(int name, int length)
    {
        BinaryPrimitives.WriteInt32LittleEndian(_key.GetSpan(4), name);
        _key.Advance(4);
        BinaryPrimitives.WriteInt32LittleEndian(_key.GetSpan(4), length);
        _key.Advance(4);
    }

    /// <summary>Adds structured data parameters to the cache key, each as -1, its label name, and its value.</summary>
    private void AddStructured(ReadOnlySpan<byte> elements)
    {
        var reader = new StructuredDataReader(elements);
        while (reader.Read())
        {
            if (reader.Escaped.IsEmpty || LabelOf(reader.Id, reader.Name) is not { } label) continue;
            var nameLength = Encoding.UTF8.GetByteCount(label);
            AddHead(-1, nameLength);
            Encoding.UTF8.GetBytes(label, _key.GetSpan(nameLength));
            _key.Advance(nameLength);
            var value = _key.GetSpan(4 + reader.Escaped.Length);
            var length = StructuredDataReader.Unescape(reader.Escaped, value[4..]);
            BinaryPrimitives.WriteInt32LittleEndian(value, length);
            _key.Advance(4 + length);
        }
    }

    /// <returns>The parameter's label name, or null if no rule uses it.</returns>
    private string? LabelOf(ReadOnlySpan<byte> id, ReadOnlySpan<byte> name)
    {
        _name.ResetWrittenCount();
        _name.Write(id);
        _name.Write("\0"u8);
        _name.Write(name);
        if (_structured.TryGet(_name.WrittenSpan, out var known)) return known;
        // Alloy keeps dots and hyphens in the name, so rules with that spelling must match too.
        var asSent = StructuredPrefix + Encoding.UTF8.GetString(id).Replace('@', '_') + "_"
            + Encoding.UTF8.GetString(name);
        var clean = ForeignNames.Sanitise(asSent);
        return _structured.Keep(_name.WrittenSpan, _rules.Reads(clean) ? clean : _rules.Reads(asSent) ? asSent : null);
    }

    private LabelSet? Work(ReadOnlySpan<byte> key)
    {
        var labels = new Dictionary<string, string>(_constant, StringComparer.Ordinal);
        while (!key.IsEmpty)
        {
            var name = BinaryPrimitives.ReadInt32LittleEndian(key);
            var text = Text(ref key, 4);
            if (name >= 0) labels[Names[name]] = text;
            else labels[text] = Text(ref key, 0);
        }

        if (_rules.Apply(labels) is not { } kept) return null;
        var shown = kept.Where(label => !label.Key.StartsWith(LabelSet.HiddenPrefix, StringComparison.Ordinal));
        var set = _sets.Of(_readsStructured ? WithValidNames(shown) : shown);
        return set.Count > 0 ? set : _sets.Of([new Label(JobLabel, _component)]);
    }

    /// <summary>Sanitizes label names. A <c>labelmap</c> rule can create names from sender input, and Loki rejects a
    /// stream with an invalid name.</summary>
    private static Dictionary<string, string> WithValidNames(IEnumerable<KeyValuePair<string, string>> labels)
    {
        var valid = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in labels)
        {
            if (LabelText.IsName(name)) valid[name] = value;
            else valid.TryAdd(ForeignNames.Sanitise(name is [>= '0' and <= '9', ..] ? "_" + name : name), value);
        }

        return valid;
    }

    /// <summary>Reads a length-prefixed string at <paramref name="at"/>, and advances the key past it.</summary>
    private static string Text(ref ReadOnlySpan<byte> key, int at)
    {
        var length = BinaryPrimitives.ReadInt32LittleEndian(key[at..]);
        var text = Encoding.UTF8.GetString(key.Slice(at + 4, length));
        key = key[(at + 4 + length)..];
        return text;
    }
}
