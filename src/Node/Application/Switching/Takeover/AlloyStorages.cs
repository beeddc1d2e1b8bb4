using Weir.Node.Collect.Sources;
using Weir.Node.Collect.Sources.FileLog;
using Weir.Node.Operate.Configuration;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>The files that Alloy keeps for the <c>otelcol.storage.file</c> components of a configuration.</summary>
/// <param name="read">Null for the built-in configuration.</param>
internal sealed class AlloyStorages(ReadConfiguration? read, AlloyStorage alloy)
{
    private const string Receiver = "otelcol.receiver.filelog";

    private readonly List<AlloyFileStorage> _storages =
    [
        .. from plan in read?.Plans ?? []
           where plan.Name == "otelcol.storage.file"
           select AlloyFileStorage.Of(plan.Preview() as FileStorageOptions ?? new(), plan.Id, alloy),
    ];

    public bool IsEmpty => _storages.Count == 0;

    /// <summary>Lists the files with offsets, each with the id of its receiver.</summary>
    public IEnumerable<(string Component, string File)> ListOffsets() =>
    (
        from plan in read?.Plans ?? []
        where plan.Name == Receiver
        from storage in _storages
        let file = storage.FindOffsets(plan.Id)
        where file is not null
        select (plan.Id, file)
    ).Distinct();

    /// <summary>Describes the data that Weir would not continue: unsent queues, and offsets that it cannot
    /// read.</summary>
    public List<string> FindLosses() =>
    [
        .. _storages.SelectMany(storage => storage.ListUnsentQueues())
            .Select(file => $"Alloy's queue {file} is not empty, and Weir cannot send it"),
        .. ListOffsets().Select(offsets => FindDamage(offsets.File)).OfType<string>(),
    ];

    /// <returns>Null if the offsets can be read.</returns>
    public static string? FindDamage(string file)
    {
        try
        {
            _ = AlloyOffsets.Read(file);
            return null;
        }
        catch (IOException failed)
        {
            return $"cannot read the offsets in {file}: {failed.Message}";
        }
    }
}
