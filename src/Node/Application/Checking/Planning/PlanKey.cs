using System.Security.Cryptography;
using System.Text;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Rollouts;

namespace Weir.Node.Application.Checking.Planning;

/// <summary>Proves that the author of a candidate can read the node's storage folder, and therefore is root or the
/// node's own user. The key never passes through the API, and is valid until the node stops.</summary>
internal sealed class PlanKey(string folder)
{
    private const string FileName = "plan.key";

    private readonly Lazy<string> _key = new(() => RandomNumberGenerator.GetHexString(64));
    private readonly Lock _gate = new();
    private Task? _stored;

    public string Folder => folder;

    /// <returns>An empty string if this user cannot read the key.</returns>
    public static string CreateProof(string folder, Revision files)
    {
        try
        {
            return Sign(File.ReadAllText(Path.Combine(folder, FileName)), files);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    public Task StoreAsync()
    {
        lock (_gate)
        {
            return _stored = _stored is { IsFaulted: false } ? _stored : WholeFile.ReplaceAsync(
                Path.Combine(folder, FileName), _key.Value, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
    }

    public bool IsProof(string proof, Revision files) => CryptographicOperations.FixedTimeEquals(
        Encoding.UTF8.GetBytes(proof), Encoding.UTF8.GetBytes(Sign(_key.Value, files)));

    private static string Sign(string key, Revision files) =>
        Convert.ToHexString(HMACSHA256.HashData(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(files.Id)));
}
