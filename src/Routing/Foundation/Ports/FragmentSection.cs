namespace Weir.Routing.Foundation.Ports;

/// <summary>Consecutive elements of a Loki fragment that were compressed without reference to the others. They can be
/// sent in another request without being compressed again.</summary>
/// <param name="CompressedBytes">The section's size in the fragment's body.</param>
internal readonly record struct FragmentSection(FragmentFacts Facts, int Elements, int CompressedBytes);
