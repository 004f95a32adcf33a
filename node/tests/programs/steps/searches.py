"""A fake embedder, sample texts, and the scores that Neo4j gives, computed here without an index."""

import math
import random
import re
from functools import cache

DIMENSIONS = 384
TOLERANCE = 1e-5

# The year of each text serves as metadata to filter by.
YEARS = {
    "Ada wrote the first program for the analytical engine": 1843,
    "Charles designed the difference engine": 1822,
    "Steam engines pulled trains": 1830,
    "Grace wrote a compiler": 1952,
    "Alan described a universal machine that runs any program": 1936,
    "Konrad built a programmable machine from relays in Berlin": 1941,
}
TEXTS = list(YEARS)
# Words and vectors give different best texts for this question, so a hybrid search depends on both.
QUESTION = "engine program compiler"

Scores = dict[str, float]


def words(text: str) -> list[str]:
    return re.findall(r"\w+", text.lower())


@cache
def direction(stem: str, dimensions: int) -> list[float]:
    generator = random.Random(stem)
    return [generator.random() - 0.5 for _ in range(dimensions)]


def embed(text: str, dimensions: int = DIMENSIONS) -> list[float]:
    """Adds up a fixed random vector for each word. Words that share their first five letters mean the same.

    Only the signs are kept. Neo4j's indexes quantize vectors, which changes scores in the third decimal place unless
    the components have just two values.
    """
    directions = [direction(word[:5], dimensions) for word in words(text)]
    return [math.copysign(0.1, sum(components)) for components in zip(*directions)]


def cosine_scores(question: str, texts: list[str], dimensions: int = DIMENSIONS) -> Scores:
    wanted = embed(question, dimensions)
    scores = {}
    for text in texts:
        vector = embed(text, dimensions)
        product = sum(a * b for a, b in zip(wanted, vector))
        scores[text] = (1 + product / math.hypot(*wanted) / math.hypot(*vector)) / 2
    return scores


def euclidean_scores(question: str, texts: list[str]) -> Scores:
    return {text: 1 / (1 + math.dist(embed(question), embed(text)) ** 2) for text in texts}


def bm25_scores(question: str, texts: list[str]) -> Scores:
    """Scores the texts that have a word of the question. Lucene rounds the length of texts with more than 40 words."""
    average_length = sum(len(words(text)) for text in texts) / len(texts)
    scores: Scores = {}
    for word in words(question):
        matches = [text for text in texts if word in words(text)]
        rarity = math.log(1 + (len(texts) - len(matches) + 0.5) / (len(matches) + 0.5))
        for text in matches:
            count = words(text).count(word)
            damping = 1.2 * (0.25 + 0.75 * len(words(text)) / average_length)
            scores[text] = scores.get(text, 0) + rarity * count / (count + damping)
    return scores


def best(scores: Scores, limit: int | None = None) -> Scores:
    """Returns the highest scores, in descending order."""
    ranking = sorted(scores.items(), key=lambda item: -item[1])
    if limit is not None and limit < len(ranking):
        assert ranking[limit - 1][1] - ranking[limit][1] > TOLERANCE, "the sample has a tie at the limit"
    return dict(ranking[:limit])


def relative(scores: Scores) -> Scores:
    highest = max(scores.values())
    return {text: score / highest for text, score in scores.items()}


def hybrid_scores(question: str, texts: list[str], limit: int) -> Scores:
    """Divides the scores of each kind of search by its highest, and keeps the better one for each text."""
    by_vector = relative(best(cosine_scores(question, texts), limit))
    by_words = relative(best(bm25_scores(question, texts), limit))
    return best({text: max(by_vector.get(text, 0), by_words.get(text, 0)) for text in by_vector | by_words}, limit)


def same_ranking(found: list[tuple[str, float]], expected: Scores) -> None:
    """Expects these texts with these scores, best first. Texts with equal scores may come in any order."""
    message = f"found {found!r}, expected {list(best(expected).items())!r}"
    assert expected, "a ranking without rows checks nothing"
    assert sorted(text for text, _ in found) == sorted(expected), message
    for (text, score), score_at_rank in zip(found, best(expected).values()):
        assert abs(score - expected[text]) <= TOLERANCE, message
        assert abs(score - score_at_rank) <= TOLERANCE, message
