using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects correctable and uncorrectable memory errors from <c>/sys/devices/system/edac</c>.</summary>
internal sealed class EdacCollector(HostPaths host) : ICollector
{
    private static readonly Family RowCorrected = Family.Counter(
        "node_edac_csrow_correctable_errors_total", "Total correctable memory errors for this csrow.");

    private static readonly Family RowUncorrected = Family.Counter(
        "node_edac_csrow_uncorrectable_errors_total", "Total uncorrectable memory errors for this csrow.");

    private static readonly FileValue[] OfController =
    [
        new("ce_count",
            Family.Counter("node_edac_correctable_errors_total", "Total correctable memory errors.")),
        new("ue_count",
            Family.Counter("node_edac_uncorrectable_errors_total", "Total uncorrectable memory errors.")),
    ];

    private static readonly FileValue[] OfRow = [new("ce_count", RowCorrected), new("ue_count", RowUncorrected)];

    private static readonly FileValue[] OfNoRow =
        [new("ce_noinfo_count", RowCorrected), new("ue_noinfo_count", RowUncorrected)];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var isThere = false;
        foreach (var name in HostFiles.List($"{host.Sys}/devices/system/edac/mc"))
        {
            if (!name.StartsWith("mc", StringComparison.Ordinal)) continue;
            isThere = true;
            var (folder, controller) = ($"{host.Sys}/devices/system/edac/mc/{name}", name[2..]);
            FileValue.AddAll(OfController, folder, files, page, ("controller", controller));
            FileValue.AddAll(OfNoRow, folder, files, page, ("controller", controller), ("csrow", "unknown"));
            foreach (var row in HostFiles.List(folder))
            {
                if (!row.StartsWith("csrow", StringComparison.Ordinal)) continue;
                var number = row["csrow".Length..];
                FileValue.AddAll(OfRow, $"{folder}/{row}", files, page, ("controller", controller), ("csrow", number));
            }
        }

        return isThere;
    }
}
