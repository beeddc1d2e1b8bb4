using Weir.Node.Application.Settings;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Operate.Configuration;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Application.Hosting;

/// <summary>Settles the storage path of a node that runs with the command line of Alloy or Promtail.</summary>
internal static class StorageLocation
{
    /// <summary>Chooses the storage path of a node that runs with Alloy's command line in Weir's container image.
    /// Elsewhere, it leaves the settings unchanged. Call it before anything is stored.</summary>
    /// <returns>False if the node cannot start. The reason is logged.</returns>
    public static bool TryChooseForAlloy(ref NodeSettings settings, IProcessLog log)
    {
        if (settings.Dialect != Dialect.Alloy || ImageVolume.Find() is not { } volume) return true;
        var parent = Path.GetDirectoryName(Path.GetFullPath(settings.StoragePath))!;
        try
        {
            settings = Apply(settings, volume.Choose(new StorageChoice(settings.StoragePath), parent, log), log);
            return true;
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
        {
            log.Write(LogSeverity.Error, "node", "cannot start", new LogField("error", unusable.Message));
            return false;
        }
    }

    /// <summary>Chooses the storage path from the Promtail file, unless <c>--storage.path</c> is given.</summary>
    public static NodeSettings ChooseForPromtail(NodeSettings settings, ReadConfiguration? early, IProcessLog log)
    {
        if (settings.StoragePath.Length > 0 || early is { Plans: null }) return settings;
        var positions = Path.GetFullPath(early?.PositionsFile ?? "positions.yaml");
        var usual = new PromtailStorage(Environment.GetEnvironmentVariable).Choose(positions);
        return Apply(settings, ImageVolume.Find()?.Choose(usual, positions, log) ?? usual, log);
    }

    private static NodeSettings Apply(NodeSettings settings, StorageChoice choice, IProcessLog log)
    {
        log.Write(choice.Warning is null ? LogSeverity.Info : LogSeverity.Warn, "node",
            choice.Warning?.Message ?? "storage path chosen", new LogField("path", choice.Path));
        return settings with { StoragePath = choice.Path, StorageWarning = choice.IsScratch ? null : choice.Warning };
    }
}
