using System.Security.Cryptography;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>A generated token for a node whose users have set none: one on loopback, or one that replaces Alloy or
/// Promtail. It is kept in the storage, so that browsers, proxies and Grafana keep their access across restarts.
/// </summary>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class StoredToken
{
    public const string FileName = "ui-token-1";

    private const int Length = 64;
    private const int ShortIdLength = 12;
    private const string NamespaceFile = "/var/run/secrets/kubernetes.io/serviceaccount/namespace";

    private readonly byte[] _hash;

    private StoredToken(string token, string command)
    {
        _hash = RequestCredentials.HashOf(token);
        Command = command;
    }

    /// <summary>The shell command that prints the token.</summary>
    public string Command { get; }

    /// <summary>Reads the token, or generates one if the file is missing or damaged.</summary>
    /// <param name="container">The id of the container that this process runs in; "" if it is unknown.</param>
    /// <returns>Null if the file cannot be read or written.</returns>
    public static StoredToken? Open(string folder, string container, IProcessLog log)
    {
        var path = Path.GetFullPath(Path.Combine(folder, FileName));
        try
        {
            var token = File.Exists(path) ? File.ReadAllText(path).Trim() : "";
            if (token.Length != Length || !token.All(char.IsAsciiHexDigit))
            {
                token = RandomNumberGenerator.GetHexString(Length, lowercase: true);
                WholeFile.Replace(path, token + "\n", WholeFile.Private);
            }

            return new StoredToken(token, $"{FindShell(container)} cat {ShellWord.Quote(path)}");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Write(LogSeverity.Warn, "admin", $"cannot store a generated token; set {AdminToken.Variable}",
                new LogField("error", failure.Message));
            return null;
        }
    }

    public bool IsCarriedBy(HttpRequest request) =>
        RequestCredentials.TokenOf(request) is { } hash && CryptographicOperations.FixedTimeEquals(hash, _hash);

    /// <summary>Returns the command prefix, such as <c>kubectl exec</c>, that runs a command where this process
    /// runs.</summary>
    private static string FindShell(string container)
    {
        var installation = OwnInstallation.Current;
        if (installation.Kind == InstallationKind.Pod)
        {
            var scope = File.Exists(NamespaceFile) ? $" -n {File.ReadAllText(NamespaceFile).Trim()}" : "";
            return $"kubectl exec{scope} {HostName.Short} --";
        }

        if (!LocalCallers.RunsInEngine(installation, container)) return "sudo";
        // Use the container's short id, because it does not know its own name. By default, its host name is that id.
        var id = container.Length >= ShortIdLength ? container[..ShortIdLength] : HostName.Short;
        return $"{installation.Engine} exec {id}";
    }
}
