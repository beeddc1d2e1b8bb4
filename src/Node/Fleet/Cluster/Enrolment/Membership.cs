using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;

namespace Weir.Node.Fleet.Cluster.Enrolment;

/// <summary>A node's membership in a fleet: its key, its certificate, and the writers and endpoints that it knows. It
/// is stored as one file in the storage folder.</summary>
/// <seealso href="docs/formats/fleet-protocol.md"/>
internal sealed class Membership
{
    /// <summary>The subfolder of the storage folder that contains the membership.</summary>
    public const string FolderName = "cluster";

    private const uint Version = 1;

    /// <summary>The file version of a writer with a rotated key.</summary>
    private const uint RotatedVersion = 2;

    /// <summary>The maximum number of writer addresses that a node keeps although they are missing from the latest list
    /// that a writer has sent. After an outage, those writers may be the first to return.</summary>
    private const int FormerWritersMax = 16;

    private readonly Lock _gate = new();
    private Task _saving = Task.CompletedTask;
    private volatile StoredMembership _stored;

    private Membership(string storage, StoredMembership stored)
    {
        (Folder, _stored) = (Path.Combine(storage, FolderName), stored);
        using var key = OpenKey();
        PublicKey = new PublicKey(key);
        Id = NodeCertificates.IdOf(PublicKey);
        SavedFingerprint = Trust.Of(stored).Fingerprint;
    }

    public string Folder { get; }

    public string Id { get; }

    public PublicKey PublicKey { get; }

    /// <summary>The current snapshot. Do not modify it: use <see cref="Change"/>.</summary>
    public StoredMembership Stored => _stored;

    /// <summary>The fingerprint of the cluster key in the certificate that is on disk; "" if that is the cluster's
    /// first key.</summary>
    public string SavedFingerprint { get; private set; }

    public bool IsWriter => _stored.Key is not null;

    public bool IsEnrolled => !_stored.Certificate.IsEmpty;

    /// <summary>All known writer addresses, from the token and from the fleet directory.</summary>
    public IEnumerable<string> Addresses => _stored.TokenAddresses.Union(_stored.Directory?.Writers ?? []);

    /// <summary>Creates a membership with a new key, which is not enrolled yet. Nothing is written to disk.</summary>
    public static Membership Create(string storage)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new Membership(
            storage,
            new StoredMembership { Version = Version, PrivateKey = ByteString.CopyFrom(key.ExportPkcs8PrivateKey()) });
    }

    /// <returns>Null if the node is not a member.</returns>
    /// <exception cref="IOException">The membership file cannot be read.</exception>
    public static Membership? Read(string storage)
    {
        var path = PathIn(Path.Combine(storage, FolderName));
        try
        {
            var stored = new JsonParser(JsonParser.Settings.Default.WithIgnoreUnknownFields(true))
                .Parse<StoredMembership>(File.ReadAllText(path));
            return stored.Version <= RotatedVersion ? new Membership(storage, stored)
                : throw new EnrolmentException($"{path} is from a newer version of Weir: upgrade this node");
        }
        catch (Exception none) when (none is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception damaged)
            when (damaged is InvalidJsonException or InvalidProtocolBufferException or CryptographicException)
        {
            throw new EnrolmentException(
                $"{path} is damaged: remove it and run `weir cluster join` again; the backlog is kept");
        }
    }

    /// <returns>The node's certificate with its private key; null before the enrolment.</returns>
    public X509Certificate2? OpenCertificate()
    {
        if (!IsEnrolled) return null;
        using var key = OpenKey();
        using var certificate = X509CertificateLoader.LoadCertificate(_stored.Certificate.Span);
        return certificate.CopyWithPrivateKey(key);
    }

    /// <returns>The name and rights in the certificate; null before the enrolment.</returns>
    public Caller? ReadGrant()
    {
        if (_stored is not { Certificate.IsEmpty: false } stored) return null;
        using var certificate = X509CertificateLoader.LoadCertificate(stored.Certificate.Span);
        return NodeCertificates.Read(certificate, stored.Authority);
    }

    /// <remarks>The node must be enrolled.</remarks>
    public bool IsExpired(DateTimeOffset now)
    {
        using var certificate = X509CertificateLoader.LoadCertificate(_stored.Certificate.Span);
        return certificate.NotAfter.ToUniversalTime() < now.UtcDateTime;
    }

    /// <summary>Creates the TLS client certificate that an enrolled node presents to a writer.</summary>
    public SslStreamCertificateContext CreateCallerContext() =>
        SslStreamCertificateContext.Create(OpenCertificate()!, null, offline: true);

    /// <returns>Whether the membership has changed.</returns>
    public bool Change(Action<StoredMembership> change)
    {
        lock (_gate)
        {
            var (before, changed) = (_stored, _stored.Clone());
            change(changed);
            if (changed.Key?.RotatedSecrets.Count > 0) changed.Version = RotatedVersion;
            _stored = changed;
            return !changed.Equals(before);
        }
    }

    /// <summary>Merges the fleet directory that a writer has sent, which lists the writers' addresses and endpoints,
    /// into the stored one. A destination that is missing from the new directory keeps its stored endpoints, because
    /// the writers that have them may be starting or stopping.</summary>
    /// <returns>Whether the stored directory has changed.</returns>
    public bool Learn(FleetDirectory told) => Change(stored =>
    {
        var known = stored.Directory ?? new FleetDirectory();
        var named = told.Endpoints.Select(one => one.Destination).ToHashSet();
        var away = known.Writers.Except(told.Writers).Except(told.FormerWriters).Take(FormerWritersMax);
        stored.Directory = new FleetDirectory
        {
            Writers = { told.Writers.Concat(away) },
            Endpoints =
            {
                FleetRoutes.Merge(known.Endpoints, told.Endpoints),
                known.Endpoints.Where(one => !named.Contains(one.Destination)),
            },
        };
    });

    /// <exception cref="IOException">The file cannot be written, and is unchanged.</exception>
    public Task SaveAsync()
    {
        lock (_gate) return _saving = SaveAfterAsync(_saving);
    }

    private async Task SaveAfterAsync(Task before)
    {
        const UnixFileMode Owners = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Directory.CreateDirectory(Folder, Owners | UnixFileMode.UserExecute);
        var stored = _stored;
        var text = new JsonFormatter(JsonFormatter.Settings.Default.WithIndentation()).Format(stored);
        await WholeFile.ReplaceAsync(PathIn(Folder), text + "\n", Owners);
        SavedFingerprint = Trust.Of(stored).Fingerprint;
    }

    private ECDsa OpenKey()
    {
        var key = ECDsa.Create();
        key.ImportPkcs8PrivateKey(_stored.PrivateKey.Span, out _);
        return key;
    }

    private static string PathIn(string folder) => Path.Combine(folder, "membership");
}
