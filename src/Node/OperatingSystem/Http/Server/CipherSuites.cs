using System.Net.Security;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>The argument <c>cipher_suites</c> of a listener.</summary>
internal static class CipherSuites
{
    /// <summary>The TLS 1.3 suites, which are always enabled. As in Go, the configured list does not apply to them,
    /// because all are safe.</summary>
    private static readonly TlsCipherSuite[] OfTls13 =
    [
        TlsCipherSuite.TLS_AES_128_GCM_SHA256, TlsCipherSuite.TLS_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
    ];

    /// <returns>Null if no known suite is named, so that the system chooses.</returns>
    public static CipherSuitesPolicy? CreatePolicy(Value? argument)
    {
        var named = NamesIn(argument).Select(Find).OfType<TlsCipherSuite>().ToList();
        return named.Count == 0 ? null : new CipherSuitesPolicy(named.Union(OfTls13));
    }

    /// <summary>Returns the configured names that are not known cipher suites.</summary>
    public static IEnumerable<string> FindUnknown(Value? argument) =>
        NamesIn(argument).Where(name => Find(name) is null);

    /// <summary>Returns the names in the argument, which is a list in Alloy's <c>http</c> block, and a comma-separated
    /// string in its sources.</summary>
    private static IEnumerable<string> NamesIn(Value? argument) => argument switch
    {
        null or NullValue => [],
        ArrayValue list => list.Elements.SelectMany(NamesIn),
        StringValue names => names.Text.Split(
            ',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries),
        _ => [argument.TypeName],
    };

    /// <summary>Finds a suite by name. It also accepts Go's older names for the ChaCha20 suites, which lack the
    /// hash.</summary>
    private static TlsCipherSuite? Find(string name) =>
        name.StartsWith("TLS_", StringComparison.Ordinal) && Enum.TryParse<TlsCipherSuite>(
            name.EndsWith("_POLY1305", StringComparison.Ordinal) ? $"{name}_SHA256" : name, out var suite)
            ? suite : null;
}
