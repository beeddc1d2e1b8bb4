using Weir.Node.Configuration;
using Weir.Node.Migration.Takeover;
using Weir.Node.Settings;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Hosting;

/// <summary>Settles the storage path of a node that runs with the command line of Alloy or Promtail.</summary>
internal static class StorageLocation
{
    /// <summary>Chooses the storage path of a node that runs with Alloy's command line in Weir's container image.
    /// Elsewhere, it returns the settings unchanged. Call it before anything is stored.</summary>
    public static NodeSettings ChooseForAlloy(NodeSettings settings, IProcessLog log)
    {
        if (settings.Dialect != Dialect.Alloy || ImageVolume.Find() is not { } volume) return settings;
        var parent = Path.GetDirectoryName(Path.GetFullPath(settings.StoragePath))!;
        return Apply(settings, volume.Choose(new StorageChoice(settings.StoragePath), parent), log);
    }

    /// <summary>Chooses the storage path from the Promtail file, unless <c>--storage.path</c> is given.</summary>
    public static NodeSettings ChooseForPromtail(NodeSettings settings, ReadConfiguration? early, IProcessLog log)
    {
        if (settings.StoragePath.Length > 0 || early is { Plans: null }) return settings;
        var positions = Path.GetFullPath(early?.PositionsFile ?? "positions.yaml");
        var usual = new PromtailStorage(Environment.GetEnvironmentVariable).Choose(positions);
        return Apply(settings, ImageVolume.Find()?.Choose(usual, positions) ?? usual, log);
    }

    private static NodeSettings Apply(NodeSettings settings, StorageChoice choice, IProcessLog log)
    {
        log.Write(choice.Warning is null ? LogSeverity.Info : LogSeverity.Warn, "node",
            choice.Warning?.Message ?? "storage path chosen", new LogField("path", choice.Path));
        return settings with { StoragePath = choice.Path, StorageWarning = choice.IsScratch ? null : choice.Warning };
    }
}
