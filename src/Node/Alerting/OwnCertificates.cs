using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Weir.Node.Alerting.Rules;
using Weir.Node.Platform.Http.Certificates;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Alerting;

/// <summary>Adds a note to each component whose <c>cert_file</c> or <c>cert_pem</c> expires soon. It finds them through
/// the schema, so it covers clients and listeners alike. Any thread.</summary>
internal sealed class OwnCertificates(TimeProvider time)
{
    /// <summary>For one component. A tenants file can name many more.</summary>
    private const int CertificatesMax = 1000;

    private static readonly TimeSpan ReadEvery = TimeSpan.FromMinutes(1);
    private static readonly HostCheckOptions Defaults = new();

    /// <summary>By a component's options, so a changed component is read at once.</summary>
    private readonly ConditionalWeakTable<object, Reading> _readings = [];

    public IReadOnlyList<ComponentState> AddNotes(IReadOnlyList<ComponentState> components)
    {
        var alerting = components.Select(component => component.Options).OfType<AlertingOptions>().FirstOrDefault();
        var days = (alerting?.HostChecks ?? Defaults).CertificateDays;
        return days == 0 ? components : [.. components.Select(component => AddNote(component, days))];
    }

    private ComponentState AddNote(ComponentState component, int days)
    {
        if (component.Options is not { } options) return component;
        if (!_readings.TryGetValue(options, out var reading) || time.GetElapsedTime(reading.At) >= ReadEvery)
        {
            var loaded = (component.Component as ILoadedOptions)?.LoadedOptions ?? [];
            var notes = loaded.Prepend(options).SelectMany(FindSources).Distinct().Take(CertificatesMax)
                .Select(source => Check(source, days)).OfType<Fault>().ToList();
            var since = reading?.Notes.Count > 0 ? reading.Since : time.GetUtcNow();
            reading = new Reading(time.GetTimestamp(), notes, since);
            _readings.AddOrUpdate(options, reading);
        }

        return reading.Notes.Count == 0
            ? component : component with { Health = component.Health.Add(reading.Notes, reading.Since) };
    }

    private static IEnumerable<Source> FindSources(object? block)
    {
        if (block is null) return [];
        if (block is IEnumerable<object> repeated) return repeated.SelectMany(FindSources);
        var schema = RecordSchema.Of(block.GetType());
        var below = schema.Blocks.Values.SelectMany(slot => FindSources(slot.Get(block)));
        var source = new Source(Read("cert_file"), Read("cert_pem"));
        return source.Path.Length + source.Pem.Length > 0 ? below.Prepend(source) : below;

        string Read(string name) => schema.Arguments.GetValueOrDefault(name)?.Get(block) as string ?? "";
    }

    private Fault? Check(Source source, int days)
    {
        var chain = new X509Certificate2Collection();
        try
        {
            chain.ImportFromPem(source.Path.Length > 0 ? File.ReadAllText(source.Path) : source.Pem);
            if (chain.MinBy(certificate => certificate.NotAfter) is not { } first) return null;
            var left = first.NotAfter.ToUniversalTime() - time.GetUtcNow().UtcDateTime;
            if (!CertificateExpiry.IsDue(left, left / (first.NotAfter - first.NotBefore), days)) return null;
            return ComponentFaults.CertificateExpiring.Create(source.Path.Length > 0 ? source.Path : "cert_pem")
                .With("name", CertificateText.Quote(first.Subject)).With("date", CertificateText.Format(first.NotAfter))
                .With("has_expired", left <= TimeSpan.Zero).With("is_inline", source.Path.Length == 0);
        }
        catch (Exception unusable)
            when (unusable is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return null; // the component reports that itself
        }
        finally
        {
            foreach (var certificate in chain) certificate.Dispose();
        }
    }

    private sealed record Source(string Path, string Pem);

    /// <param name="At">A timestamp of the monotonic clock.</param>
    private sealed record Reading(long At, List<Fault> Notes, DateTimeOffset Since);
}
