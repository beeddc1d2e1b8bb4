using Weir.Node.Deliver.Spool;
using Weir.Node.Features;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Enriching;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Relabeling;
using Weir.Routing.Pipeline.Secrets;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Node.Application.Wiring;

/// <summary>Registers the components that transform log lines. Routing implements them, and the node supplies file
/// access and randomness.</summary>
internal sealed class ProcessingFeature : Feature
{
    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        ["loki.enrich"] = host => new EnrichComponent(host),
        ["loki.process"] = host => new ProcessComponent(
            host, new StageProcess(File.ReadAllBytes, Environment.GetEnvironmentVariable)
            {
                GetFileVersion = GetFileVersion,
                OmitsGeoIpLabels =
                    !string.IsNullOrEmpty(node.StoragePath) && SpoolSettings.Read(node.StoragePath).OmitsGeoIpLabels,
            }),
        ["loki.relabel"] = host => new LokiRelabelComponent(host),
        ["loki.secretfilter"] = host => new SecretFilterComponent(
            host, File.ReadAllBytes, new Random(Random.Shared.Next())) { GetFileVersion = GetFileVersion },
    };

    private static FileVersion GetFileVersion(string path) => FileFacts.TryRead(path, out var facts, out _)
        ? new FileVersion(facts.Identity.GetHashCode(), facts.Size, facts.Changed) : default;
}
