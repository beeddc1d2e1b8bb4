namespace Weir.Node.Collect.Sources.Journal;

/// <summary>One boot in a journal. Times are in microseconds since the Unix epoch.</summary>
/// <param name="Earliest">The earlier of the times of its first and last entries.</param>
/// <param name="IsRunning">Whether this is the host's current boot.</param>
internal sealed record JournalBoot(string Id, long Earliest, long Latest, bool IsRunning);

/// <summary>The order in which boots are read after the clock was set back across a reboot.</summary>
/// <remarks>libsystemd orders entries of different boots by the wall clock, unless their files share a sequence. It
/// would sort entries of the new boot before the cursor, and skip them.</remarks>
/// <param name="First">Boots that are read to their end first, from the position on.</param>
/// <param name="Last">The boot that is followed afterwards. Empty to follow the whole journal.</param>
/// <param name="IsLastBegun">The position is in the last boot already.</param>
internal sealed record BootOrder(string[] First, string[] Last, bool IsLastBegun)
{
    /// <param name="place">The stored position, or null if nothing has been read yet.</param>
    /// <returns>Null if the journal's own order is correct, or no better order is known.</returns>
    public static BootOrder? Find(IReadOnlyList<JournalBoot> boots, JournalPlace? place)
    {
        if ((boots is [var only] ? only : boots.FirstOrDefault(boot => boot.IsRunning)) is not { } last) return null;
        var isBegun = place?.Boot == last.Id;
        var others = boots.Where(boot => boot != last).ToList();
        if (!isBegun && place is not null)
            others.Add(new(place.Boot, place.StoredAt, place.StoredAt, IsRunning: false));
        if (others.TrueForAll(boot => boot.Latest <= last.Earliest)) return null;
        return new BootOrder([.. others.Select(boot => boot.Id)], boots.Count > 1 ? [last.Id] : [], isBegun);
    }
}
