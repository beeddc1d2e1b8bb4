using System.CommandLine;
using System.CommandLine.Parsing;
using Weir.Node.Deliver.Spool;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Application.Settings;

/// <summary>The flags for the node's storage folder, and for the folder with the positions of a previous
/// Alloy.</summary>
internal sealed class StorageFlags
{
    private const string OfAlloy = "data-alloy/";

    private readonly Option<string?> _storage = new("--storage.path")
    {
        Description = $"Folder for the spool and the read positions. Default: {StorageFolder.Default}.",
        Arity = ArgumentArity.OneOrMore,
        CustomParser = ReadOneFolder,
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

    /// <returns>The node's storage folder, which is "" if the Promtail file determines it, and Alloy's storage
    /// folder.</returns>
    public (string Storage, string Alloy) Value(ParseResult parsed, Dialect dialect)
    {
        var given = parsed.GetValue(_storage);
        var storage = dialect switch
        {
            // Use a subfolder, because Alloy's folder may belong to another user, and Alloy needs its files if it is
            // restored.
            Dialect.Alloy => Path.Combine(given ?? OfAlloy, "weir"),
            Dialect.Promtail => given ?? "",
            _ => given ?? StorageFolder.Default,
        };
        return (storage, parsed.GetValue(_alloy) ?? (dialect == Dialect.Alloy ? given ?? OfAlloy : storage));
    }

    /// <summary>Accepts a repeated <c>--storage.path</c> only if it names the same folder. The packaged unit has the
    /// flag, and operators repeat it in <c>WEIR_OPTIONS</c>. Using a second path would leave the backlog and the
    /// positions behind.</summary>
    private static string? ReadOneFolder(ArgumentResult given)
    {
        var paths = given.Tokens.Select(token => token.Value)
            .DistinctBy(path => FileOwnership.Find(path)?.RealPath ?? path).ToList();
        if (paths.Count == 1) return paths[0];
        var remedy = paths[0] != StorageFolder.OfService ? "remove one"
            : $"to move the service's storage, run `sudo /usr/share/weir/move-storage {ShellWord.Quote(paths[1])}`";
        given.AddError($"--storage.path names both {paths[0]} and {paths[1]}: {remedy}");
        return null;
    }
}
