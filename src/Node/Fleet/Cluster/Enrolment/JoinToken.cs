using System.Buffers.Binary;
using System.Buffers.Text;
using Google.Protobuf;
using Weir.Protocol.Checksums;
using Weir.Protocol.Cluster;

namespace Weir.Node.Fleet.Cluster.Enrolment;

/// <summary>Encodes a join token as one word that is easy to copy. A checksum distinguishes a mistyped token from one
/// of another cluster.</summary>
internal static class JoinToken
{
    public const string Prefix = "weir1-";

    /// <summary>The version of a writer token after a key rotation.</summary>
    public const uint RotatedWriterVersion = 2;

    public static string Write(TokenContent token)
    {
        var bytes = new byte[token.CalculateSize() + sizeof(uint)];
        token.WriteTo(bytes.AsSpan(..^sizeof(uint)));
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(^sizeof(uint)), Crc32C.Of(bytes.AsSpan(..^sizeof(uint))));
        return Prefix + Base64Url.EncodeToString(bytes);
    }

    /// <exception cref="EnrolmentException">The text is not a valid join token. The message never quotes the
    /// text.</exception>
    public static TokenContent Read(string text)
    {
        // A variable from a Kubernetes Secret keeps the byte order mark of the file that the Secret was made from.
        text = text.Trim().TrimStart('\uFEFF');
        if (text.StartsWith(Authority.OperatorPrefix, StringComparison.Ordinal))
            throw new EnrolmentException("this is an operator token; `weir cluster token` prints one to join with");
        if (text.StartsWith(Authority.ReaderPrefix, StringComparison.Ordinal))
            throw new EnrolmentException("this is a reader token; `weir cluster token` prints one to join with");
        if (!text.StartsWith(Prefix, StringComparison.Ordinal))
            throw new EnrolmentException($"a token begins with {Prefix}; `weir cluster token` on a writer prints one");
        var token = Decode(text.AsSpan(Prefix.Length)) ?? throw new EnrolmentException(
            "the token is mistyped or truncated; copy the whole token that `weir cluster token` prints");
        return token.Protocol <= RotatedWriterVersion ? token
            : throw new EnrolmentException("the token is from a newer version of Weir; upgrade this node");
    }

    private static TokenContent? Decode(ReadOnlySpan<char> text)
    {
        if (!Base64Url.IsValid(text, out var length) || length <= sizeof(uint)) return null;
        var bytes = Base64Url.DecodeFromChars(text).AsSpan();
        var content = bytes[..^sizeof(uint)];
        if (Crc32C.Of(content) != BinaryPrimitives.ReadUInt32LittleEndian(bytes[^sizeof(uint)..])) return null;
        try
        {
            return TokenContent.Parser.ParseFrom(content) is { Addresses.Count: > 0, Authority.Length: 64 } token
                && token.Rotated is null or { Signer.Length: 64 }
                && token.Addresses.All(WriterAddress.IsOne) ? token : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}

/// <summary>A node cannot join a cluster or use its membership. The message gives the cause and the remedy.</summary>
/// <param name="mayPass">Whether the failure may be temporary, such as an unreachable writer, so that a retry makes
/// sense.</param>
internal sealed class EnrolmentException(string text, bool mayPass = false) : IOException(text)
{
    public bool MayPass => mayPass;

    /// <summary>Whether every address of the token has refused the connection.</summary>
    public bool AreWritersDown { get; init; }

    /// <summary>The writer's reason for rejecting the node. Null if the failure is not a rejection.</summary>
    public Refusal? Refusal { get; init; }
}
