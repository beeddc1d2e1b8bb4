using Weir.Node.Collect.Sources;
using Weir.Node.Features;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Docker;

/// <summary>Finds containers and reads their logs.</summary>
internal sealed class DockerFeature(AlloyStorage alloy, Func<bool> isBuiltIn) : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["discovery.docker"] = host => new DockerDiscovery(
            host, options => DockerEngine.Connect(options.Host, options.Http, node.Time))
        {
            IsDefault = IsDefault, Optional = new OptionalEngine(host, node.Positions),
        },
        ["loki.source.docker"] = host => new DockerSource(
            host, node.Positions, options => DockerEngine.Connect(options.Host, options.Http, node.Time),
            OwnContainerId.Read()) { Alloy = alloy, IsDefault = IsDefault },
    };

    private bool IsDefault() => isBuiltIn() && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("DOCKER_HOST"));
}
