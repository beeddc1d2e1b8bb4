namespace Weir.Routing.Foundation.Ports;

/// <summary>A part of a Loki fragment that was compressed independently of the other parts, so that it can be sent in
/// another request without being compressed again. It holds consecutive elements of the push's <c>streams</c>
/// field.</summary>
/// <param name="CompressedBytes">The section's size in the fragment's body.</param>
internal readonly record struct FragmentSection(FragmentFacts Facts, int Elements, int CompressedBytes);
