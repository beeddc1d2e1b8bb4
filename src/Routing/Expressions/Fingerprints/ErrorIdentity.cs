namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>The fingerprints of one entry. Its family says where the error happened, and its kind what happened.
/// </summary>
/// <seealso href="docs/formats/error-fingerprint.md"/>
internal struct ErrorIdentity
{
    // The words of the error's message. It is a field and not a property, because words are added to it in place.
    public Wording Wording;

    /// <summary>The hash that the first fingerprint version computes. Stored error ids depend on it, so its rules must
    /// not change. For most entries it equals <see cref="Family"/>.</summary>
    public ulong Base { readonly get; set; }

    /// <summary>A hash of where the error happened. While the entry is being read, it is 0 unless it differs from
    /// <see cref="Base"/>.</summary>
    public ulong Family { readonly get; set; }

    public bool HasTrace { readonly get; set; }

    /// <summary>Set while the entry is being read, once its exception or its error field has been found.</summary>
    public bool HasCause { readonly get; set; }

    public readonly ulong Kind => Wording.Fingerprint;

    /// <summary>Whether the id is that of this error's kind, family or base.</summary>
    public readonly bool HasId(string service, ulong id) => ErrorKindId.Of(service, Kind) == id
        || ErrorKindId.Of(service, Base) == id || ErrorKindId.Of(service, Family) == id;

    /// <summary>Whether the id stands for a group of kinds that differ only in data, and this error belongs to the
    /// group.</summary>
    public readonly bool HasMaskedId(string service, ulong id) =>
        Wording.HasId(service, id) || (Wording.Cause != 0 && Wording.WithoutCause.HasId(service, id));
}
