using System.CommandLine;
using Weir.Node.Spool;

namespace Weir.Node.Settings;

/// <summary>Where a node stores, and where the program before it kept its positions.</summary>
internal sealed class StorageFlags
{
    private const string OfAlloy = "data-alloy/";

    private readonly Option<string?> _storage = new("--storage.path")
    {
        Description = $"Folder for the spool and the read positions. Default: {StorageFolder.Default}.",
    };

    private readonly Option<string?> _alloy = new("--storage.alloy-path")
    {
        Description = "Alloy's --storage.path, to import positions for sources that have none yet. Weir also looks for "
            + "them in its own --storage.path.",
    };

    public void AddTo(Command command)
    {
        command.Add(_storage);
        command.Add(_alloy);
    }

    public bool IsGiven(ParseResult parsed) => parsed.GetValue(_storage) is not null;

    /// <returns>The folder of the node, "" where Promtail's file decides; and Alloy's.</returns>
    public (string Storage, string Alloy) Value(ParseResult parsed, Dialect dialect)
    {
        var given = parsed.GetValue(_storage);
        var storage = dialect switch
        {
            // A folder of its own: Alloy's may belong to another user, and Alloy finds its files when it comes back.
            Dialect.Alloy => Path.Combine(given ?? OfAlloy, "weir"),
            Dialect.Promtail => given ?? "",
            _ => given ?? StorageFolder.Default,
        };
        return (storage, parsed.GetValue(_alloy) ?? (dialect == Dialect.Alloy ? given ?? OfAlloy : storage));
    }
}
