using System.CommandLine;
using Weir.Node.Features;

namespace Weir.Node.RemoteConfig.Server;

/// <summary>Configurations from a server: who gets, serves and signs them.</summary>
internal sealed class RemoteConfigFeature(NodeFacts facts) : Feature
{
    public override IEnumerable<Command> CreateCommands() =>
        [ServeConfigCommand.Create(), RolloutCommand.Create(), SignConfigCommand.Create()];

    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        [RemotecfgOptions.BlockName] = host => new RemotecfgSetting(host, facts),
    };
}
