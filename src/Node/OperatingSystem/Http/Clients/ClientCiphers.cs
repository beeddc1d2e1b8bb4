using System.Buffers.Binary;
using System.Net.Security;
using System.Security.Authentication;
using static System.Net.Security.TlsCipherSuite;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Adds the TLS 1.2 cipher suites that Go offers by default to those of .NET.</summary>
/// <remarks>If OpenSSL's configuration has a list of cipher suites, it replaces that of .NET, and this class adds
/// nothing. No API tells which list is in force, so this class lets the runtime write one ClientHello into memory, and
/// reads the suites from it.</remarks>
internal static class ClientCiphers
{
    /// <summary>The record's header, the handshake's header, the version and the random bytes.</summary>
    private const int SessionIdOffset = 5 + 4 + 2 + 32;

    /// <summary>A pseudo cipher suite that only signals support for secure renegotiation (RFC 5746).</summary>
    private const TlsCipherSuite RenegotiationInfo = (TlsCipherSuite)0x00FF;

    private static readonly TlsCipherSuite[] OfRuntime =
    [
        TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
        TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384, TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
        TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384, TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256,
        TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384, TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256,
    ];

    private static readonly TlsCipherSuite[] OnlyOfGo =
    [
        TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
        TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA, TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA,
        TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA, TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA,
    ];

    private static readonly Lazy<CipherSuitesPolicy?> Policy = new(CreatePolicy);

    /// <summary>Sets the cipher suites of the options. The list is created at the first call, because that initializes
    /// OpenSSL, and a node without TLS connections should not pay that cost.</summary>
    public static SslClientAuthenticationOptions AddTo(SslClientAuthenticationOptions options)
    {
        options.CipherSuitesPolicy = Policy.Value;
        return options;
    }

    /// <returns>Null if the system's policy sets the list.</returns>
    private static CipherSuitesPolicy? CreatePolicy()
    {
        var offered = ListOffered(CreateHello());
        var beforeTls13 = offered.Where(suite => suite is < TLS_AES_128_GCM_SHA256 or > TLS_AES_128_CCM_8_SHA256);
        return beforeTls13.SequenceEqual(OfRuntime) && System.OperatingSystem.IsLinux()
            ? new CipherSuitesPolicy(offered.Concat(OnlyOfGo)) : null;
    }

    /// <returns>The bytes of a ClientHello; empty if the system's policy allows no handshake.</returns>
    private static byte[] CreateHello()
    {
        using var hello = new MemoryStream();
        using var secure = new SslStream(hello, leaveInnerStreamOpen: true);
        try
        {
            secure.AuthenticateAsClient("");
        }
        catch (IOException)
        {
            // The stream ends where the server's response would begin.
        }
        catch (AuthenticationException)
        {
            return [];
        }

        return hello.ToArray();
    }

    private static List<TlsCipherSuite> ListOffered(ReadOnlySpan<byte> hello)
    {
        List<TlsCipherSuite> suites = [];
        if (hello.Length <= SessionIdOffset) return suites;
        var afterSessionId = hello[(SessionIdOffset + 1 + hello[SessionIdOffset])..];
        var list = afterSessionId.Slice(sizeof(ushort), BinaryPrimitives.ReadUInt16BigEndian(afterSessionId));
        for (var i = 0; i < list.Length; i += sizeof(ushort))
            suites.Add((TlsCipherSuite)BinaryPrimitives.ReadUInt16BigEndian(list[i..]));
        suites.Remove(RenegotiationInfo);
        return suites;
    }
}
