using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Rum.Transport.Tests.Keys;

/// <summary>AEGIS-256 with any number of lanes, one lane after the other, and with the whole nonce.</summary>
internal static class AegisModel
{
    private const int Block = 16;

    private static readonly byte[] Fibonacci = Convert.FromHexString(
        "000101020305080d1522375990e97962db3d18556dc22ff12011314273b528dd"
    );

    /// <summary>The ciphertext, followed by a tag of 128 bits.</summary>
    public static byte[] Seal(int lanes, byte[] key, byte[] nonce, byte[] beside, byte[] text)
    {
        byte[] result = new byte[text.Length + (lanes * Block)];
        Vector128<byte> tag = default;
        for (int lane = 0; lane < lanes; lane++)
        {
            Vector128<byte>[] s = Start(key, nonce, Vector128.CreateScalar((lanes - 1) << 8 | lane).AsByte());
            for (int at = 0; at < beside.Length; at += lanes * Block)
                s = Update(s, BlockAt(beside, at + (lane * Block)));
            for (int at = 0; at < text.Length; at += lanes * Block)
            {
                Vector128<byte> plain = BlockAt(text, at + (lane * Block));
                (plain ^ s[1] ^ s[4] ^ s[5] ^ (s[2] & s[3])).CopyTo(result, at + (lane * Block));
                s = Update(s, plain);
            }
            Vector128<byte> lengths = s[3] ^ Vector128.Create(8L * beside.Length, 8L * text.Length).AsByte();
            tag ^= Enumerable.Repeat(lengths, 7).Aggregate(s, Update).Aggregate(static (a, b) => a ^ b);
        }
        tag.CopyTo(result, text.Length);
        return result[..(text.Length + Block)];
    }

    private static Vector128<byte>[] Start(byte[] key, byte[] nonce, Vector128<byte> context)
    {
        Vector128<byte>[] k = [BlockAt(key, 0), BlockAt(key, Block)],
            n = [k[0] ^ BlockAt(nonce, 0), k[1] ^ BlockAt(nonce, Block)],
            c = [BlockAt(Fibonacci, 0), BlockAt(Fibonacci, Block)],
            inputs = [.. k, .. n],
            s = [.. n, c[1], c[0], k[0] ^ c[0], k[1] ^ c[1]];
        for (int i = 0; i < 16; i++)
            s = Update([s[0], s[1], s[2], s[3] ^ context, s[4], s[5] ^ context], inputs[i % 4]);
        return s;
    }

    private static Vector128<byte>[] Update(Vector128<byte>[] s, Vector128<byte> input) =>
        [Aes.Encrypt(s[5], s[0] ^ input), .. s.Zip(s[1..], Aes.Encrypt)];

    private static Vector128<byte> BlockAt(byte[] bytes, int at) =>
        Vector128.Create<byte>([.. bytes.Skip(at).Take(Block), .. new byte[Block]]);
}
