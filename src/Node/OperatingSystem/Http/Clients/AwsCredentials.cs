using System.Security.Cryptography;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Signs each request with AWS Signature Version 4. The keys may be temporary, and are then renewed.</summary>
internal sealed class AwsCredentials : Credentials
{
    /// <summary>Amazon Managed Service for Prometheus.</summary>
    private const string DefaultService = "aps";

    private readonly AwsKeyFinder _finder;
    private readonly ExpiringValue<AwsKeys> _keys;
    private readonly TimeProvider _time;
    private readonly string _service;

    /// <param name="environment">Returns the value of an environment variable, or null if it is not set.</param>
    public AwsCredentials(SigV4Options options, Func<string, string?> environment, TimeProvider time)
    {
        _time = time;
        _service = options.ServiceName.Length > 0 ? options.ServiceName : DefaultService;
        _finder = new AwsKeyFinder(options, environment, time);
        _keys = new ExpiringValue<AwsKeys>(_finder.FindAsync, time);
    }

    public override async ValueTask AddToAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        var keys = await _keys.GetAsync(cancel);
        AwsSignature.Sign(request, HashOf(request.Content), keys, _finder.Region, _service, _time.GetUtcNow());
    }

    public override void Refused() => _keys.Forget();

    protected override void Dispose(bool disposing)
    {
        _keys.Dispose();
        _finder.Dispose();
        base.Dispose(disposing);
    }

    private static string HashOf(HttpContent? content)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        if (content is PushContent push)
            foreach (var piece in push.Pieces) hash.AppendData(piece.Span);
        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }
}
