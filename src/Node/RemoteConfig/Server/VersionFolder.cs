using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Weir.Node.Platform.Linux;
using Weir.Node.Platform.Logging;
using Weir.Routing.Fleet;

namespace Weir.Node.RemoteConfig.Server;

/// <summary>What the server must not forget: the state of its rollouts, and each text that a node may still
/// run.</summary>
internal sealed class VersionFolder
{
    private readonly string _folder;
    private readonly string _state;

    /// <exception cref="IOException">The folder cannot be made.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not write there.</exception>
    public VersionFolder(string path)
    {
        _folder = Path.Combine(path, "versions");
        _state = Path.Combine(path, "rollout.json");
        Directory.CreateDirectory(_folder);
    }

    /// <summary>The name of a text.</summary>
    public static string VersionOf(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    /// <exception cref="IOException">It cannot be read.</exception>
    public FleetState ReadState()
    {
        if (!File.Exists(_state)) return new FleetState([], []);
        try
        {
            return JsonText.Read<FleetState>(File.ReadAllBytes(_state));
        }
        catch (JsonException damaged)
        {
            throw new IOException(
                $"{_state} is damaged: {damaged.Message}: remove it, and the nodes will report their versions again");
        }
    }

    /// <summary>Keeps the state, and of the texts those that it speaks of.</summary>
    public void Keep(FleetState state)
    {
        WholeFile.ReplaceBytes(_state, JsonText.ToBytes(state), WholeFile.Private);
        var used = state.Files.SelectMany(file => (string[])[file.Newest, file.Proven])
            .Concat(state.Nodes.Select(node => node.Given)).ToHashSet();
        foreach (var path in Directory.GetFiles(_folder))
            if (!used.Contains(Path.GetFileName(path))) File.Delete(path);
    }

    /// <returns>The name of the text.</returns>
    public string Add(string text)
    {
        var version = VersionOf(text);
        var path = Path.Combine(_folder, version);
        if (!File.Exists(path)) WholeFile.Replace(path, text, WholeFile.Private);
        return version;
    }

    /// <returns>Null: this server never had it.</returns>
    public string? Find(string version)
    {
        // A node may send anything as a hash.
        var path = Path.Combine(_folder, Path.GetFileName(version));
        return version.Length > 0 && File.Exists(path) ? File.ReadAllText(path) : null;
    }
}
