using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.RemoteConfig.Server;

/// <summary>The durable storage of <c>weir serve-config</c>: the state of its rollouts, and each version that a node
/// may still run.</summary>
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

    /// <summary>Returns the version of a text, which is its SHA-256 hash.</summary>
    public static string VersionOf(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    /// <exception cref="IOException">The state file is unreadable or damaged.</exception>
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

    /// <summary>Stores the state, and deletes the versions that it no longer refers to.</summary>
    public void Keep(FleetState state)
    {
        WholeFile.ReplaceBytes(_state, JsonText.ToBytes(state), WholeFile.Private);
        var used = state.Files.SelectMany(file => (string[])[file.Newest, file.Proven])
            .Concat(state.Nodes.Select(node => node.Given)).ToHashSet();
        foreach (var path in Directory.GetFiles(_folder))
            if (!used.Contains(Path.GetFileName(path))) File.Delete(path);
    }

    /// <returns>The version under which the text is stored.</returns>
    public string Add(string text)
    {
        var version = VersionOf(text);
        var path = Path.Combine(_folder, version);
        if (!File.Exists(path)) WholeFile.Replace(path, text, WholeFile.Private);
        return version;
    }

    /// <returns>The text, or null if this server does not have that version.</returns>
    public string? Find(string version)
    {
        // The hash comes from a node and is untrusted, so use only its file name part.
        var path = Path.Combine(_folder, Path.GetFileName(version));
        return version.Length > 0 && File.Exists(path) ? File.ReadAllText(path) : null;
    }
}
