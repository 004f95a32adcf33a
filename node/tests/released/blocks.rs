//! Reads the blocks of a state file, which are described in `node/raft/src/store/blocks/format.rs`.
//!
//! Equal states may be divided into different blocks, so states are compared by their pairs. This reader shares no code with
//! the database, so a change of the released format cannot pass unnoticed by changing both sides.

/// The flag of a block whose pairs are compressed.
const COMPRESSED: u8 = 1;
const CHECKSUM_BYTES: usize = 4;

pub type Pair = (Vec<u8>, Vec<u8>);

/// Returns the keys and values in a stored block.
pub fn pairs(block: &[u8]) -> Vec<Pair> {
    let (flags, body) = block[..block.len() - CHECKSUM_BYTES].split_last().unwrap();
    let plain = if flags & COMPRESSED == 0 {
        body.to_vec()
    } else {
        decompress(body)
    };
    let mut rest = plain.as_slice();
    let mut pairs: Vec<Pair> = Vec::new();
    while !rest.is_empty() {
        let [prefix, own_key, suffix, value_prefix, own_value] = std::array::from_fn(|_| leb128(&mut rest));
        let (key, value) = pairs.last().cloned().unwrap_or_default();
        pairs.push((
            [&key[..prefix], take(&mut rest, own_key), &key[key.len() - suffix..]].concat(),
            [&value[..value_prefix], take(&mut rest, own_value)].concat(),
        ));
    }
    pairs
}

/// Decompresses the block format of lz4, which follows the length of the result in four bytes.
fn decompress(mut rest: &[u8]) -> Vec<u8> {
    /// The format stores the length of a match without this minimum.
    const SHORTEST_MATCH: usize = 4;
    let length = u32::from_le_bytes(take(&mut rest, 4).try_into().unwrap());
    let mut plain = Vec::new();
    loop {
        let token = take(&mut rest, 1)[0];
        let literals = lz4_length(token >> 4, &mut rest);
        plain.extend(take(&mut rest, literals));
        if rest.is_empty() {
            assert_eq!(plain.len(), length as usize);
            return plain;
        }
        let distance = usize::from(u16::from_le_bytes(take(&mut rest, 2).try_into().unwrap()));
        // A match may overlap its own output, so it is copied byte by byte.
        for _ in 0..SHORTEST_MATCH + lz4_length(token & 0xF, &mut rest) {
            plain.push(plain[plain.len() - distance]);
        }
    }
}

/// Reads a length that begins in one half of a token. Further bytes are added for as long as all bits are set.
fn lz4_length(half: u8, rest: &mut &[u8]) -> usize {
    let mut length = usize::from(half);
    let mut continues = half == 0xF;
    while continues {
        let byte = take(rest, 1)[0];
        length += usize::from(byte);
        continues = byte == 0xFF;
    }
    length
}

fn leb128(rest: &mut &[u8]) -> usize {
    let length = rest.iter().position(|byte| byte & 0x80 == 0).unwrap() + 1;
    let digits = take(rest, length).iter().rev();
    digits.fold(0, |number, byte| (number << 7) | usize::from(byte & 0x7F))
}

fn take<'a>(rest: &mut &'a [u8], length: usize) -> &'a [u8] {
    rest.split_off(..length).unwrap()
}
