using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Credentials could not be obtained, so the request was not sent.</summary>
public sealed class CredentialException(string message) : HttpRequestException(message);

/// <summary>A secret from the configuration, or from a file that is read at each use, because the secret may be
/// rotated.</summary>
internal sealed class SecretFile(string argument, Secret? inline, string path)
{
    /// <exception cref="CredentialException">The file cannot be read, or is not text.</exception>
    public async ValueTask<string> ReadAsync(CancellationToken cancel)
    {
        if (path.Length == 0) return inline?.Reveal() ?? "";
        try
        {
            var secret = (await File.ReadAllTextAsync(path, cancel)).Trim();
            return secret.Contains('\uFFFD', StringComparison.Ordinal)
                ? throw new CredentialException($"{argument}: {path} {SourceFile.NoUtf8}; {SourceFile.SaveAsUtf8}")
                : secret;
        }
        catch (IOException fault)
        {
            throw new CredentialException($"{argument}: {fault.Message}");
        }
        catch (UnauthorizedAccessException fault)
        {
            throw new CredentialException($"{argument}: {fault.Message}");
        }
    }
}
