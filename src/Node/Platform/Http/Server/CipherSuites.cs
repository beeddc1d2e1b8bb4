using System.Net.Security;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Platform.Http.Server;

/// <summary>The argument <c>cipher_suites</c> of a listener.</summary>
internal static class CipherSuites
{
    /// <summary>As in Go, a list does not concern TLS 1.3: all its suites are safe.</summary>
    private static readonly TlsCipherSuite[] OfTls13 =
    [
        TlsCipherSuite.TLS_AES_128_GCM_SHA256, TlsCipherSuite.TLS_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
    ];

    /// <returns>Null where the system chooses: no known suite is named.</returns>
    public static CipherSuitesPolicy? CreatePolicy(Value? argument)
    {
        var named = NamesIn(argument).Select(Find).OfType<TlsCipherSuite>().ToList();
        return named.Count == 0 || !OperatingSystem.IsLinux() ? null : new CipherSuitesPolicy(named.Union(OfTls13));
    }

    /// <summary>The names that stand for no suite.</summary>
    public static IEnumerable<string> FindUnknown(Value? argument) =>
        NamesIn(argument).Where(name => Find(name) is null);

    /// <summary>Alloy's block <c>http</c> takes a list. Its sources take a text with commas.</summary>
    private static IEnumerable<string> NamesIn(Value? argument) => argument switch
    {
        null or NullValue => [],
        ArrayValue list => list.Elements.SelectMany(NamesIn),
        StringValue names => names.Text.Split(
            ',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries),
        _ => [argument.TypeName],
    };

    /// <summary>Go has older names without the hash for the suites with ChaCha20.</summary>
    private static TlsCipherSuite? Find(string name) =>
        name.StartsWith("TLS_", StringComparison.Ordinal) && Enum.TryParse<TlsCipherSuite>(
            name.EndsWith("_POLY1305", StringComparison.Ordinal) ? $"{name}_SHA256" : name, out var suite)
            ? suite : null;
}
