using System.Globalization;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>Computes the labels for one partition's messages. The relabeling rules run only once, unless they use the
/// message key or offset.</summary>
internal sealed class MessageLabels
{
    private const string Meta = "__meta_kafka_";
    private const string KeyName = Meta + "message_key";
    private const string OffsetName = Meta + "message_offset";

    /// <summary>Maximum number of message keys whose labels are cached.</summary>
    private const int KeysMax = 1000;
    private const int KeyBytesMax = 256;

    private readonly IComponentHost _host;
    private readonly Dictionary<string, string> _target;
    private readonly ByteCache<LabelSet?> _byKey = new(KeysMax, KeyBytesMax);
    private readonly bool _readsKey;
    private readonly bool _readsOffset;
    private readonly LabelSet? _constant;

    public MessageLabels(IComponentHost host, KafkaSourceOptions options, string topic, int partition, string member)
    {
        (_host, Options) = (host, options);
        _target = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            [Meta + "topic"] = topic,
            [Meta + "partition"] = partition.ToString(CultureInfo.InvariantCulture),
            [Meta + "group_id"] = options.Group,
            [Meta + "member_id"] = member,
        };
        foreach (var (name, value) in options.Labels) _target[name] = value;
        (_readsKey, _readsOffset) = (options.RelabelRules.Reads(KeyName), options.RelabelRules.Reads(OffsetName));
        _constant = Apply([], 0);
    }

    /// <summary>The options that this object was built from.</summary>
    public KafkaSourceOptions Options { get; }

    /// <returns>Null if a relabeling rule drops the message.</returns>
    public LabelSet? Get(ReadOnlySpan<byte> key, long offset)
    {
        if (_readsOffset) return Apply(key, offset);
        if (!_readsKey) return _constant;
        return _byKey.TryGet(key, out var known) ? known : _byKey.Keep(key, Apply(key, offset));
    }

    private LabelSet? Apply(ReadOnlySpan<byte> key, long offset)
    {
        _target[KeyName] = key.IsEmpty ? "none" : Encoding.UTF8.GetString(key);
        _target[OffsetName] = offset.ToString(CultureInfo.InvariantCulture);
        if (Options.RelabelRules.Apply(_target) is not { } labels) return null;
        var shown = _host.Labels.Of(
            labels.Where(label => !label.Key.StartsWith(LabelSet.HiddenPrefix, StringComparison.Ordinal)));
        // Loki rejects a line without labels.
        return shown.Count > 0 ? shown : _host.Labels.Of([new Label("job", _host.Id)]);
    }
}
