using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Creates the dead letters of a fragment whose tenant exceeds <c>max_tenants</c>. They have the fragment's
/// own tenant, so a resend delivers them like any others.</summary>
internal static class SurplusLetters
{
    public const string Detail = "there were more active tenants than max_tenants allows";

    /// <param name="fragment">A stored fragment, which has its id and its account.</param>
    /// <returns>One letter for each endpoint; empty unless <see cref="Fragment.IsSurplus"/> is set.</returns>
    public static DeadLetter[] Create(Fragment fragment)
    {
        if (!fragment.IsSurplus) return [];
        var (destination, tenant, partition) = fragment.Key;
        return
        [
            .. fragment.Endpoints.Select(endpoint => new DeadLetter(
                new LaneKey(destination, endpoint, tenant, partition), fragment.Facts, fragment.Body,
                DropReason.TooManyTenants, StatusCode: 0, Detail, fragment.StoredAt) { Account = fragment.Account }),
        ];
    }

    /// <summary>Creates the acknowledgement with which a letter replaces its fragment.</summary>
    public static Acknowledgement CreateAcknowledgement(Fragment fragment, DeadLetter letter) =>
        new(fragment.Id, letter.Lane.Endpoint)
        {
            Refused = letter.Facts.Entries, RefusedBytes = letter.Facts.LineBytes,
        };
}
