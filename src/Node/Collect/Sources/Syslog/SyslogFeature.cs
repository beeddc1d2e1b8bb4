using Weir.Node.Features;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>Registers <c>loki.source.syslog</c>.</summary>
internal sealed class SyslogFeature : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["loki.source.syslog"] = host => new SyslogSource(host, SyslogPeers.OfSystem(node.Time)),
    };
}
