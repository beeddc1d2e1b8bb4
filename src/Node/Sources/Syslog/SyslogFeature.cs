using Weir.Node.Features;

namespace Weir.Node.Sources.Syslog;

/// <summary>Listens for syslog.</summary>
internal sealed class SyslogFeature : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["loki.source.syslog"] = host => new SyslogSource(host, SyslogPeers.OfSystem(node.Time)),
    };
}
