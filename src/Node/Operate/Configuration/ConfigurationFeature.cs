using System.CommandLine;
using Weir.Node.Features;
using Weir.Node.Operate.Configuration.Local;
using Weir.Node.Operate.Configuration.Modules;

namespace Weir.Node.Operate.Configuration;

/// <summary>Registers <c>weir fmt</c>, the node's settings blocks, module imports, <c>local.file</c> and
/// <c>remote.http</c>.</summary>
internal sealed class ConfigurationFeature : Feature
{
    public override IEnumerable<Command> CreateCommands() => [FormatCommand.Create()];

    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["logging"] = host => new LoggingSetting(host, node.Log, node.OwnLog),
        ["http"] = host => new HttpSetting(host, node.Access),
        ["livedebugging"] = host => new UnusedSetting<LiveDebuggingBlockOptions>(host),
        ["tracing"] = host => new UnusedSetting<TracingBlockOptions>(host),
        ["import.file"] = host => new ImportFile(host, node.Watches),
        ["import.http"] = host => new ImportHttp(host),
        ["local.file"] = host => new LocalFile(host, node.Watches),
        ["remote.http"] = host => new RemoteHttp(host),
    };
}
