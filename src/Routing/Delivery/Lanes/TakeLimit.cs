using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Limits how much a runner takes for one push or offer. It always gets at least one fragment.</summary>
internal readonly record struct TakeLimit(int LineBytes)
{
    /// <summary>The upper limit of <see cref="CatchUpBytes"/>.</summary>
    public const int CatchUpBytesMax = 16 * 1024 * 1024;

    /// <summary>Selects the fragments that may exceed <see cref="LineBytes"/>. If it is null, none may.</summary>
    public ICatchUpRule? CatchUp { get; init; }

    /// <summary>Uncompressed bytes up to which those fragments are taken.</summary>
    public int CatchUpBytes { get; init; }

    public static implicit operator TakeLimit(int lineBytes) => new(lineBytes);

    public bool IsCatchUp(Fragment fragment) => CatchUp?.AppliesTo(fragment.Facts) == true;
}
