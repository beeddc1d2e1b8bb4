using System.Buffers;
using System.Globalization;
using System.Text;
using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>Identifies a request by its method, its path without ids, and its status.</summary>
internal static class RequestLine
{
    /// <summary>The most segments of a path that are hashed. Deeper segments name an object, not a route.</summary>
    private const int SegmentsMax = 6;

    /// <summary>A longer path segment counts as an id, such as a token or a slug.</summary>
    private const int SegmentBytesMax = 32;

    private static readonly SearchValues<byte> RouteBytes =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_-.:{}"u8);

    /// <returns>The request. Its <see cref="AccessLine.IsFound"/> is false unless the line has a method, a target and a
    /// status.</returns>
    public static AccessLine Find(ReadOnlySpan<byte> line)
    {
        var request = AccessLine.ReadCommon(line);
        if (request.IsFound) return request;
        request = AccessLine.ReadOther(line);
        // Ignore a request in a JSON or logfmt line, where it may only be quoted in a field.
        return request.Method.IsEmpty || line.IndexOf("=\""u8) > 0 || line.IndexOf("{\""u8) >= 0 ? default : request;
    }

    /// <summary>Returns one grouping hash for all requests with the same gateway status. The path is ignored, because
    /// every path fails when a backend is down, and each would otherwise form its own error group.</summary>
    /// <returns>0 unless the status is 502, 503 or 504.</returns>
    public static ulong GetGatewayFamily(int status) =>
        status is >= 502 and <= 504 ? StableHash.Add((ulong)status, "gateway"u8) : 0;

    /// <param name="target">A path or a URL, with or without a query.</param>
    public static ulong Identify(ReadOnlySpan<byte> method, ReadOnlySpan<byte> target, int status, ErrorTitle? title)
    {
        var hash = StableHash.Add((ulong)status, method);
        title?.Add("", method);
        var path = TakePath(target);
        title?.Add(" ", "/"u8);
        var segments = 0;
        foreach (var range in path.Split((byte)'/'))
        {
            var segment = path[range];
            if (segment.IsEmpty) continue;
            if (segments == SegmentsMax) break;
            var constant = Mask(segment);
            hash = StableHash.Add(hash, constant);
            var separator = segments++ == 0 ? "" : "/";
            if (constant.Length < segment.Length)
            {
                title?.Add(separator, "*"u8);
                separator = "";
            }

            title?.Add(separator, constant);
        }

        title?.Add(" ", Encoding.ASCII.GetBytes(status.ToString(CultureInfo.InvariantCulture)));
        return hash;
    }

    private static ReadOnlySpan<byte> TakePath(ReadOnlySpan<byte> target)
    {
        var end = target.IndexOfAny("?#;\" "u8);
        if (end >= 0) target = target[..end];
        var scheme = target.IndexOf("://"u8);
        if (scheme < 0 || target[0] == '/') return target;
        var start = target[(scheme + 3)..].IndexOf((byte)'/');
        return start < 0 ? default : target[(scheme + 3 + start)..];
    }

    /// <returns>The segment if it belongs to the route, the extension of a static file, or nothing.</returns>
    private static ReadOnlySpan<byte> Mask(ReadOnlySpan<byte> segment)
    {
        if (segment is [(byte)'v', >= (byte)'0' and <= (byte)'9', ..] && segment.Length <= "v1beta1".Length)
            return segment;
        var dot = segment.LastIndexOf((byte)'.');
        var extension = dot > 0 ? segment[dot..] : default;
        if (extension.Length is >= 3 and <= 6 && extension[1] >= 'a' && !extension.SequenceEqual(".php"u8)
            && !extension.SequenceEqual(".json"u8) && !segment.Contains((byte)'@')) return extension;
        var isId = segment.Length > SegmentBytesMax || segment.ContainsAnyExcept(RouteBytes)
            || segment.Count((byte)'-') > 2 || MessageWords.IsRandom(segment);
        return isId ? default : segment;
    }
}
