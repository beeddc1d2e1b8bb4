namespace Weir.Node.Collect.ContainerLogs;

/// <summary>The result of a request for the last records of a log.</summary>
/// <param name="Head">The timestamps of its first lines.</param>
internal sealed record TailSample(long Records, IReadOnlyList<long> Head, bool HasError)
{
    /// <summary>The most timestamps in <see cref="Head"/>. <see cref="DamageSearch"/> looks among them for the first
    /// line of its next request, and few logs grow by more lines than this between two requests.</summary>
    public const int HeadLinesMax = 1024;

    public long Earliest => Head.DefaultIfEmpty(long.MaxValue).Min();
}

/// <summary>The last <c>Records</c> records of a log, none of which is damaged. They are counted from the end, so the
/// same count starts at a later line once the log grows.</summary>
/// <param name="HasPlace">Whether the tail reaches back to the lines that were already read, so that no line has to be
/// skipped.</param>
/// <param name="IsDamageCertain">Whether damage was confirmed. If not, a longer tail may have failed only because the
/// log is shorter.</param>
internal sealed record IntactTail(int Records, bool HasPlace, bool IsDamageCertain);

/// <summary>Finds the longest tail of a Docker log that has no damaged record. A request that reads across such a
/// record fails, or returns too few records.</summary>
internal static class DamageSearch
{
    /// <summary>The most records to request from the end of a log without evidence of damage. Such a search is only a
    /// precaution, and must not delay a long backlog.</summary>
    private const int PrecautionTailMax = 16 * 1024;

    /// <summary>Replaces <see cref="PrecautionTailMax"/> for servers that skip the rest of a damaged file.</summary>
    private const int FilePrecautionTailMax = 256 * 1024;

    /// <returns>The tail to follow the log with; null if there is no damage, or no line after it.</returns>
    /// <exception cref="IOException">The log cannot be read now.</exception>
    public static async Task<IntactTail?> FindTailAsync(
        LogProbe probe, ContainerPlace place, bool hasEvidence, CancellationToken cancel)
    {
        var hidesFiles = probe.Traits.AtDamage == DamageResponse.SkipFile;
        var tailMax = hasEvidence ? LogProbe.TailMax : hidesFiles ? FilePrecautionTailMax : PrecautionTailMax;
        var intact = 0;
        var tooLong = 0;
        var isDamaged = false;
        var isPlaceReached = false;
        while (tooLong != intact + 1 && intact < tailMax)
        {
            var tail = tooLong > 0 ? (intact + tooLong) / 2 : Math.Max(1, intact * LogProbe.TailFactor);
            var sample = await probe.SampleTailAsync(tail, cancel);
            if (sample.HasError || sample.Records < tail)
            {
                // Fewer records than a shorter request returned prove damage. A log that is merely short cannot do
                // that.
                isDamaged |= sample.HasError || sample.Records < intact;
                if (!isDamaged && tooLong == 0 && await IsWholeLogAsync(probe, sample, cancel)) return null;
                tooLong = tail;
                continue;
            }

            intact = tail;
            // Stop one step after the tail has reached the read position. The margin allows for the log growing before
            // it is opened.
            if (isPlaceReached && tail >= LogProbe.TailMin)
            {
                var isCertain = hasEvidence || isDamaged;
                return isCertain || (hidesFiles && tooLong > 0) ? Found(isCertain) : null;
            }

            isPlaceReached |= sample.Earliest <= place.Resume;
            if (isPlaceReached && tail == 1 && !hasEvidence) return null; // nothing is unread
        }

        if (isDamaged || intact >= LogProbe.TailMax) return Found(isCertain: true);
        var longer = tooLong > 0 ? await probe.SampleTailAsync(tooLong, cancel) : null;
        return longer?.Records < intact ? Found(isCertain: true) : null;

        IntactTail? Found(bool isCertain) => intact > 0 ? new IntactTail(intact, isPlaceReached, isCertain) : null;
    }

    /// <summary>Checks whether a short sample is the whole log. If so, a request for one more record starts at the same
    /// line.</summary>
    private static async Task<bool> IsWholeLogAsync(LogProbe probe, TailSample sample, CancellationToken cancel)
    {
        if (sample.Records == 0) return true;
        var longer = await probe.SampleTailAsync((int)sample.Records + 1, cancel);
        return longer.Records >= sample.Records && sample.Head.Contains(longer.Earliest);
    }
}
