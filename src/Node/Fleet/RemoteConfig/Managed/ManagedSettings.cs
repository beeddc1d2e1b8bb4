using System.Text.Json;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;

namespace Weir.Node.Fleet.RemoteConfig.Managed;

/// <summary>A host's local opt-in to configuration from the cluster. Null means that a setting was not given.</summary>
/// <param name="Managed">The value of <c>--cluster.managed</c>.</param>
/// <param name="Attributes">The attributes that select the host's file in a revision.</param>
/// <param name="PublicKeyFile">If set, revisions must be signed with one of the public keys in this file.</param>
internal sealed record ManagedSettings(
    bool? Managed = null, Dictionary<string, string>? Attributes = null, string? PublicKeyFile = null)
{
    private const string FileName = "managed";

    /// <returns>Why this host must neither run nor evaluate a file from the cluster; null if it may.</returns>
    public string? FindRejection(string text) =>
        Managed != true ? "the host is not managed; start it with --cluster.managed"
        : SignedText.ProblemOf(text, PublicKeyFile ?? "") is { } problem ? $"the file is not trusted: {problem}"
        : null;

    public static bool AreStored(string folder) => File.Exists(Path.Combine(folder, FileName));

    /// <summary>Completes the flags with the settings that <c>weir cluster join</c> stored.</summary>
    /// <param name="folder">The folder of the host's membership.</param>
    /// <exception cref="IOException">The stored settings are unreadable.</exception>
    public ManagedSettings MergeStored(string folder)
    {
        var path = Path.Combine(folder, FileName);
        try
        {
            var stored = File.Exists(path) ? JsonText.Read<ManagedSettings>(File.ReadAllBytes(path)) : this;
            return new(
                Managed ?? stored.Managed, Attributes ?? stored.Attributes, PublicKeyFile ?? stored.PublicKeyFile);
        }
        catch (JsonException damaged)
        {
            throw new IOException($"{path} is damaged; remove it, and start the host with --cluster.managed", damaged);
        }
    }

    /// <summary>Stores the given flags, so that a plain <c>weir run</c> starts the host with them.</summary>
    public Task StoreAsync(string folder) => this == new ManagedSettings() ? Task.CompletedTask
        : WholeFile.ReplaceAsync(
            Path.Combine(folder, FileName), JsonText.Write(MergeStored(folder)),
            UnixFileMode.UserRead | UnixFileMode.UserWrite);
}
